// What several views show alike.
/** @import { Level } from './types.js' */
/** @import { Child } from './dom.js' */
import { Refusal } from './api.js';
import { act, h, redraw, valueOf } from './dom.js';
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
 * @param {string[]} columns The head of the column with the buttons is for screen readers only.
 * @param {Child} rows
 */
export function table(columns, rows) {
  const heads = columns.map(column => h('th', { scope: 'col' }, h('span', { class: column === t.actions && 'unseen' }, column)));
  return h('table', null, h('thead', null, h('tr', null, heads)), h('tbody', null, rows));
}

/** @param {number} share From 0 to 1. */
export function meter(share) {
  return share > 0 && h('span.meter', { '--share': share.toFixed(3) });
}

/**
 * @param {string} label
 * @param {Record<string, string>} options Their texts by their values.
 * @param {string} chosen
 * @param {(value: string) => unknown} choose
 */
export function choice(label, options, chosen, choose) {
  return h('select', { key: label, 'aria-label': label, title: label, value: chosen, onchange: act(event => choose(valueOf(event))) },
    Object.entries(options).map(([value, text]) => h('option', { key: value, value }, text)));
}

/**
 * @param {string} label
 * @param {string} text
 * @param {(text: string) => unknown} find
 */
export function search(label, text, find) {
  return h('input', { type: 'search', 'aria-label': label, placeholder: label, value: text, oninput: act(event => find(valueOf(event))) });
}

/**
 * Escapes the characters that reorder text, so that it reads as the server reads it.
 * @param {string} text
 */
export function visible(text) {
  return text.replace(/\p{Bidi_Control}/gu, mark => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** @param {string} query A long one scrolls. */
export function statementText(query) {
  return h('code.statement', { tabindex: query.length > 150 || query.includes('\n') ? 0 : null }, visible(query));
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
