// Compares two readings of the server's counters. A restart, a reset or a silent instance must never look like a burst of work.
/** @import { Cost, Costs, Load } from './types.js' */

/**
 * @typedef {object} Traffic
 * @property {number} rate Statements per second.
 * @property {number} failures Failed statements per second.
 * @property {number | null} mean Seconds, as `p99`; null if no statement has ended.
 * @property {number | null} p99
 * @property {boolean} isPartial Some instances are not counted.
 */

/** @typedef {Pick<Cost, 'calls' | 'rows' | 'seconds'>} Work */

/** Milliseconds. The average over a longer interval, such as that of a hidden tab, would hide what happened in it. */
const LONGEST = 15000;

/** @param {number[]} numbers */
export function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}

/**
 * Interpolates within the bucket. Durations above all bounds count as the last bound.
 * @param {number} share
 * @param {number[]} buckets
 * @param {number[]} bounds
 */
function quantile(share, buckets, bounds) {
  let rank = share * sum(buckets);
  for (const [index, bound] of bounds.entries()) {
    const [held, lower] = [buckets[index] ?? 0, bounds[index - 1] ?? 0];
    if (rank <= held) {
      return lower + (bound - lower) * rank / held;
    }

    rank -= held;
  }

  return bounds.at(-1) ?? 0;
}

/**
 * Each instance is compared with itself, by its own clock.
 * @param {Load} before
 * @param {Load} after
 * @returns {Traffic | null}
 */
export function trafficBetween(before, after) {
  const earlier = new Map(before.instances.map(({ counters }) => [counters?.process, counters]));
  const changes = after.instances.flatMap(({ counters: now }) => {
    const then = now && earlier.get(now.process);
    return now && then && now.clock > then.clock ? [{
      elapsed: now.clock - then.clock,
      failed: now.failed - then.failed,
      seconds: now.seconds - then.seconds,
      buckets: now.buckets.map((held, index) => held - (then.buckets[index] ?? 0)),
    }] : [];
  });
  if (changes.length === 0 || Date.parse(after.at) - Date.parse(before.at) > LONGEST) {
    return null;
  }

  const buckets = [...after.bounds, Infinity].map((_, index) => sum(changes.map(change => change.buckets[index] ?? 0)));
  const ended = sum(buckets);
  return {
    rate: sum(changes.map(change => sum(change.buckets) / change.elapsed)),
    failures: sum(changes.map(change => change.failed / change.elapsed)),
    mean: ended > 0 ? sum(changes.map(change => change.seconds)) / ended : null,
    p99: ended > 0 ? quantile(0.99, buckets, after.bounds) : null,
    isPartial: changes.length < after.instances.length,
  };
}

/** @param {Cost} cost */
export function keyOf(cost) {
  return JSON.stringify([cost.id, cost.user, cost.database]);
}

/**
 * The work of each statement that has run, by its key. A statement whose sums have shrunk was reset, or has lost the share of one
 * instance. Its work in this interval is unknown.
 * @param {Costs} before
 * @param {Costs} after
 * @returns {Map<string, Work> | null}
 */
export function workBetween(before, after) {
  if (JSON.stringify([before.instances, before.warnings]) !== JSON.stringify([after.instances, after.warnings])) {
    return null;
  }

  const earlier = new Map(before.statements.map(cost => [keyOf(cost), cost]));
  return new Map(after.statements.flatMap(now => {
    const key = keyOf(now);
    const then = earlier.get(key) ?? { calls: 0, rows: 0, seconds: 0 };
    const work = { calls: now.calls - then.calls, rows: now.rows - then.rows, seconds: now.seconds - then.seconds };
    return work.calls > 0 && work.rows >= 0 && work.seconds >= 0 ? [[key, work]] : [];
  }));
}
