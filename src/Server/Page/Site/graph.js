// A graph of values over time. All graphs show the values of the moment that the pointer is on.
/** @import { Traffic } from './counters.js' */
/** @import { Interval } from './history.js' */
import { act, h } from './dom.js';
import { t, timeOfDay } from './words.js';

/**
 * @typedef {{ name: string, kind: string, of: (traffic: Traffic) => number | null }} Curve `kind` is the class with its colour.
 * @typedef {{ ticks: number[], heightOf: (value: number) => number }} Scale Heights go from 0 to 1.
 * @typedef {{ intervals: Interval<Traffic>[], from: number, to: number }} Period
 * @typedef {{ title: string, curves: Curve[], scaleFor: (values: number[]) => Scale, write: (value: number) => string }} Graph
 */

/** @type {number | null} The pointer's place along the time axis, from 0 to 1. */
let pointed = null;

const point = act(event => {
  const { left, width } = /** @type {Element} */ (event.currentTarget).getBoundingClientRect();
  pointed = event.type === 'pointerleave' ? null : (/** @type {PointerEvent} */ (event).clientX - left) / width;
});

/**
 * From 0 to a round number.
 * @param {number[]} values
 * @returns {Scale}
 */
export function linear(values) {
  const most = Math.max(1, ...values);
  const power = 10 ** Math.floor(Math.log10(most));
  const top = power * ([1, 2, 3, 4, 6, 8].find(factor => factor * power >= most) ?? 10);
  return { ticks: [0, top / 2, top], heightOf: value => value / top };
}

/**
 * By powers of ten, so that one spike does not flatten the rest.
 * @param {number[]} values Seconds.
 * @returns {Scale}
 */
export function logarithmic(values) {
  const powerOf = (/** @type {number} */ value) => Math.log10(Math.max(1e-6, value));
  const low = Math.floor(Math.min(-3, ...values.map(powerOf)));
  const high = Math.ceil(Math.max(low + 2, ...values.map(powerOf)));
  return {
    ticks: Array.from({ length: high - low + 1 }, (_, index) => 10 ** (low + index)),
    heightOf: value => (powerOf(value) - low) / (high - low),
  };
}

/**
 * @param {Period} period
 * @param {number} time
 */
function x(period, time) {
  return (1000 * (time - period.from) / (period.to - period.from)).toFixed(1);
}

/**
 * A step for each interval. The line breaks where nothing is known.
 * @param {Period} period
 * @param {Curve} curve
 * @param {Scale} scale
 */
function pathOf(period, curve, scale) {
  const known = period.intervals.filter(one => curve.of(one.change) !== null);
  return known.map((one, index) => {
    const y = (100 - 100 * scale.heightOf(curve.of(one.change) ?? 0)).toFixed(1);
    return `${known[index - 1]?.to === one.from ? 'V' : `M${x(period, one.from)} `}${y}H${x(period, one.to)}`;
  }).join('');
}

/**
 * @param {Period} period
 * @param {Curve} curve
 */
function valuesOf(period, curve) {
  return period.intervals.flatMap(one => curve.of(one.change) ?? []);
}

/**
 * @param {Graph} graph
 * @param {Period} period
 * @param {Traffic | undefined} shown
 */
function legend(graph, period, shown) {
  return h('dl.readings', null, graph.curves.map(curve => {
    const [value, all] = [shown ? curve.of(shown) : null, valuesOf(period, curve)];
    return h('div', { class: curve.kind },
      h('dt', null, curve.name),
      h('dd', null,
        h('b', null, value === null ? t.noValue : graph.write(value)),
        h('small', null, all.length > 0 && t.peak(graph.write(Math.max(...all))))));
  }));
}

/**
 * @param {Graph} graph
 * @param {Period} period
 */
export function graphView(graph, period) {
  const scale = graph.scaleFor(graph.curves.flatMap(curve => valuesOf(period, curve)));
  const time = pointed === null ? period.to : period.from + pointed * (period.to - period.from);
  const partial = period.intervals.filter(one => one.change.isPartial);
  return h('section.panel.graph', null,
    h('div.title', null, h('h2', null, graph.title), h('span.quiet', null, `${timeOfDay(time)} UTC`)),
    legend(graph, period, period.intervals.find(one => one.from < time && time <= one.to)?.change),
    h('div.plot', { 'aria-hidden': true, onpointermove: point, onpointerdown: point, onpointerleave: point },
      scale.ticks.map(tick => h('div.tick', { '--height': scale.heightOf(tick).toFixed(3) }, h('span', null, graph.write(tick)))),
      h('svg', { viewBox: '0 0 1000 100', preserveAspectRatio: 'none' },
        h('path.partial', { d: partial.map(one => `M${x(period, one.from)} 0V100H${x(period, one.to)}V0z`).join('') }),
        graph.curves.toReversed().map(curve => h('path.curve', { class: curve.kind, d: pathOf(period, curve, scale) })),
        pointed !== null && h('path.pointer', { d: `M${x(period, time)} 0V100` }))),
    h('div.times', { 'aria-hidden': true },
      [period.from, (period.from + period.to) / 2, period.to].map(one => h('span', null, timeOfDay(one)))));
}
