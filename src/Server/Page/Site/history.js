// The server only has counters. What has happened lately is the difference between its answers, which the tab keeps.
import { Feed } from './api.js';

/**
 * @template C
 * @typedef {{ from: number, to: number, change: C }} Interval Its ends are milliseconds by the server's clock.
 */

/**
 * A feed that remembers the changes between its answers.
 * @template {{ at: string }} T
 * @template C
 * @extends {Feed<T>}
 */
export class History extends Feed {
  /** @type {Interval<C>[]} The oldest first. There is a gap where two answers could not be compared. */
  intervals = [];

  /**
   * @param {string} route
   * @param {(value: T | null) => number} pause
   * @param {number} kept Milliseconds for which an interval is kept.
   * @param {(before: T, after: T) => C | null} compare Returns null if the answers cannot be compared.
   */
  constructor(route, pause, kept, compare) {
    super(route, pause);
    this.kept = kept;
    this.compare = compare;
  }

  /** @param {T} answer */
  take(answer) {
    const to = Date.parse(answer.at);
    const from = this.value ? Date.parse(this.value.at) : to;
    const change = this.value && from < to ? this.compare(this.value, answer) : null;
    this.intervals = [...this.intervals, ...change ? [{ from, to, change }] : []].filter(one => one.from >= to - this.kept && one.to <= to);
    super.take(answer);
  }

  forget() {
    super.forget();
    this.intervals = [];
  }
}
