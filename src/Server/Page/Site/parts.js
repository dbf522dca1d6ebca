// What several views show alike.
/** @import { Level } from './types.js' */
/** @import { Child } from './dom.js' */
import { Refusal } from './api.js';
import { h, redraw } from './dom.js';
import { t } from './words.js';

/**
 * A level as a shape, for colour alone is not seen by all.
 * @param {Level} level
 */
export function sign(level) {
  return h('span.sign', { class: level, 'aria-hidden': true });
}

/**
 * @param {Level} level
 * @param {...Child} content
 */
export function notice(level, ...content) {
  return h('div.notice', { class: level, role: level === 'bad' ? 'alert' : 'status' }, sign(level), h('div', null, ...content));
}

/** @param {unknown} failure */
export function reasonOf(failure) {
  return failure instanceof Refusal && failure.status !== 0 ? failure.message : t.noAnswer;
}

/**
 * Names with their values.
 * @param {string} kind A class.
 * @param {([string, Child] | null | false)[]} pairs
 */
export function facts(kind, pairs) {
  return h('dl', { class: kind }, pairs.map(pair => pair && h('div', { key: pair[0] }, h('dt', null, pair[0]), h('dd', null, pair[1]))));
}

/**
 * A cell that names its column where the table is too narrow for a head.
 * @param {string} column
 * @param {...Child} content
 */
export function cell(column, ...content) {
  return h('td', { 'data-column': column }, h('div', null, ...content));
}

/**
 * @param {string[]} columns The last one has the buttons.
 * @param {Child} rows
 */
export function table(columns, rows) {
  const heads = columns.map((column, index) => h('th', { scope: 'col' }, h('span', { class: index === columns.length - 1 && 'unseen' }, column)));
  return h('table', null, h('thead', null, h('tr', null, heads)), h('tbody', null, rows));
}

let copied = '';

/** @param {string} text A command to be typed elsewhere. */
export function command(text) {
  /** @param {Event} event */
  async function copy(event) {
    // without HTTPS there is no clipboard: the text is then selected for the user to copy
    const code = /** @type {HTMLElement} */ (event.target).previousElementSibling;
    getSelection()?.selectAllChildren(/** @type {Element} */ (code));
    copied = await navigator.clipboard?.writeText(text).then(() => text, () => '') ?? '';
    redraw();
  }

  const words = text.split(' ').flatMap((word, index) => [index > 0 && ' ', h('span', null, word)]);
  return h('div.command', null, h('code', null, words), h('button', { type: 'button', onclick: copy }, copied === text ? t.copied : t.copy));
}

/**
 * A word as a shell takes it.
 * @param {string} word
 */
export function quoted(word) {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}
