// The rate and the latency of the cluster's statements.
/** @import { Traffic } from './counters.js' */
/** @import { Load } from './types.js' */
import { trafficBetween } from './counters.js';
import { h } from './dom.js';
import { graphView, linear, logarithmic } from './graph.js';
import { History } from './history.js';
import { notice, reasonOf } from './parts.js';
import { latency, list, rate, t } from './words.js';

const MINUTE = 60000;
const KEPT = 15 * MINUTE;

/** @type {History<Load, Traffic>} */
export const load = new History('load', () => 1000, KEPT, trafficBetween);

export function loadView() {
  const seen = load.value;
  if (!seen) {
    return [load.failure ? notice('bad', reasonOf(load.failure)) : h('p.panel.quiet', null, t.loading)];
  }

  const to = Date.parse(seen.at);
  const watched = to - (load.intervals[0]?.from ?? to);
  const period = { intervals: load.intervals, from: to - ([1, 2, 5].map(n => n * MINUTE).find(span => span >= watched) ?? KEPT), to };
  const uncounted = seen.instances.filter(one => !one.counters).map(one => one.name);
  return [
    h('div.graphs', { key: 'graphs' },
      graphView({
        title: t.perSecond,
        curves: [{ name: t.allEnded, kind: 'first', of: one => one.rate }, { name: t.failures, kind: 'failed', of: one => one.failures }],
        scaleFor: linear,
        write: rate,
      }, period),
      graphView({
        title: t.latency,
        curves: [{ name: t.mean, kind: 'first', of: one => one.mean }, { name: t.p99, kind: 'second', of: one => one.p99 }],
        scaleFor: logarithmic,
        write: latency,
      }, period)),
    load.failure ? notice('bad', reasonOf(load.failure)) : uncounted.length > 0 && notice('warn', t.uncounted(list(uncounted))),
  ];
}
