// The graphs of the load, and the statements that cost the most: lately, or since their counting began.
/** @import { Work } from './counters.js' */
/** @import { Cost, Costs } from './types.js' */
import { keyOf, sum, workBetween } from './counters.js';
import { h } from './dom.js';
import { History } from './history.js';
import { loadView } from './load.js';
import { cell, choice, meter, notice, reasonOf, search, statementText, table } from './parts.js';
import { count, duration, latency, rate, t, timeOfDay } from './words.js';

const SHOWN = 25;

/** Milliseconds that count as recent. */
const RECENT = 5 * 60000;

/** The list is fetched at about this many characters per millisecond at most, so a long one is fetched less often. */
const SPEED = 100;

const MEASURES = {
  seconds: (/** @type {Work} */ work) => work.seconds,
  mean: (/** @type {Work} */ work) => work.seconds / work.calls,
  calls: (/** @type {Work} */ work) => work.calls,
  rows: (/** @type {Work} */ work) => work.rows,
};

/** @type {History<Costs, Map<string, Work>>} */
export const costs = new History('statements', pauseAfter, RECENT, workBetween);

const wish = { period: /** @type {'recent' | 'all'} */ ('recent'), order: /** @type {keyof typeof MEASURES} */ ('seconds'), find: '' };

/** @type {WeakMap<Costs, Cost[]>} The page is drawn far more often than the list changes. */
const recentByAnswer = new WeakMap();

/**
 * The second answer is fetched early, because nothing recent can be shown before it.
 * @param {Costs | null} seen
 * @returns {number}
 */
function pauseAfter(seen) {
  const length = sum(seen?.statements.map(cost => 150 + (cost.query?.length ?? 0)) ?? []);
  return costs.intervals.length === 0 ? 2000 : Math.max(5000, length / SPEED);
}

/** @param {Costs} seen */
function recent(seen) {
  const found = recentByAnswer.get(seen) ?? seen.statements.flatMap(cost => {
    const key = keyOf(cost);
    const works = costs.intervals.flatMap(one => one.change.get(key) ?? []);
    const total = (/** @type {keyof Work} */ field) => sum(works.map(work => work[field]));
    return works.length > 0 ? [{ ...cost, calls: total('calls'), rows: total('rows'), seconds: total('seconds') }] : [];
  });
  recentByAnswer.set(seen, found);
  return found;
}

/**
 * @param {Cost} cost
 * @param {number} total The seconds of all statements.
 * @param {number | null} watched The seconds that the figures cover; null if that is unknown.
 */
function row(cost, total, watched) {
  const share = total > 0 ? cost.seconds / total : 0;
  return h('tr', { key: keyOf(cost) },
    cell(t.statement, cost.query === null ? h('span.quiet', null, t.hiddenStatements) : statementText(cost.query),
      h('small', null, [cost.user, cost.database].filter(Boolean).join(' · '))),
    cell(t.measures.seconds, h('b', null, latency(cost.seconds)), h('small', null, t.percent(count(100 * share))), meter(share)),
    cell(t.measures.calls, count(cost.calls), watched !== null && h('small', null, t.eachSecond(rate(cost.calls / watched)))),
    cell(t.measures.mean, latency(MEASURES.mean(cost)), watched === null && h('small', null, t.peak(latency(cost.maxSeconds)))),
    cell(t.measures.rows, count(cost.rows)));
}

/** @param {Costs} seen */
function ranking(seen) {
  const watched = wish.period === 'recent' ? sum(costs.intervals.map(one => one.to - one.from)) / 1000 : null;
  if (watched === 0) {
    return [h('p.panel.quiet', null, t.measuring)];
  }

  const all = watched === null ? seen.statements : recent(seen);
  const [find, measure, total] = [wish.find.toLowerCase(), MEASURES[wish.order], sum(all.map(cost => cost.seconds))];
  const found = all.filter(cost => !find || `${cost.query ?? ''} ${cost.user} ${cost.database}`.toLowerCase().includes(find));
  const shown = found.sort((one, other) => measure(other) - measure(one)).slice(0, SHOWN);
  const columns = [t.statement, t.measures.seconds, t.measures.calls, t.measures.mean, t.measures.rows];
  return [
    h('p.quiet', { key: 'period' },
      watched === null ? t.sinceReset : t.inLast(duration(watched), timeOfDay(Date.parse(seen.at))),
      found.length > SHOWN && ` ${t.firstOf(SHOWN, count(found.length))}`),
    shown.length > 0
      ? h('div.panel.list.figures.costs', { key: 'list' }, table(columns, shown.map(cost => row(cost, total, watched))))
      : h('p.panel.quiet', null, all.length > 0 ? t.noMatch : t.noStatements),
  ];
}

export function statementsView() {
  const seen = costs.failure ? null : costs.value;
  return h('div.stack', { key: 'statements' },
    h('div', { key: 'title' },
      h('h1', null, t.statements), h('p.quiet', null, `${t.countedAtEnd} `, h('a', { href: '#sessions' }, t.seeRunning))),
    loadView(),
    h('div.title', { key: 'costs' },
      h('h2', null, t.costliest),
      h('div.filters', null,
        choice(t.period, t.periods, wish.period, period => Object.assign(wish, { period })),
        choice(t.orderBy, t.measures, wish.order, order => Object.assign(wish, { order })),
        search(t.findStatement, wish.find, find => Object.assign(wish, { find })))),
    costs.failure && notice('bad', reasonOf(costs.failure)),
    seen?.warnings.map(warning => notice('warn', h('p', null, warning))),
    seen ? ranking(seen) : !costs.failure && h('p.panel.quiet', null, t.loading));
}
