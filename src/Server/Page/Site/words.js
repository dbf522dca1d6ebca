// The language of the page, and how it writes numbers and times. Times are UTC, as in names of backups and in commands.
import { english } from './english.js';
import { russian } from './russian.js';

const STORED = 'picodata.language';

export let language = localStorage.getItem(STORED) ?? (navigator.language.startsWith('ru') ? 'ru' : 'en');

/** All that the page says. */
export let t = language === 'ru' ? russian : english;

export function switchLanguage() {
  language = language === 'ru' ? 'en' : 'ru';
  t = language === 'ru' ? russian : english;
  localStorage.setItem(STORED, language);
}

/**
 * @param {number} value
 * @param {number} [decimals] At most.
 */
export function count(value, decimals = 0) {
  return value.toLocaleString(language, { maximumFractionDigits: decimals });
}

/** @param {number} bytes */
export function size(bytes) {
  const power = Math.min(t.sizes.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** power;
  return `${count(value, value < 10 ? 1 : 0)}\u00a0${t.sizes[power]}`;
}

/** @param {number} seconds */
export function duration(seconds) {
  const [length, unit] = seconds < 90 ? [1, t.second] : seconds < 5400 ? [60, t.minute] : seconds < 172800 ? [3600, t.hour] : [86400, t.day];
  return `${count(Math.max(0, seconds) / length, seconds < 10 ? 1 : 0)}\u00a0${unit}`;
}

/** @param {number} seconds It may be far below a second. */
export function latency(seconds) {
  const [value, unit] = seconds < 0.001 ? [seconds * 1e6, t.microsecond] : [seconds * 1000, t.millisecond];
  return seconds < 1 ? `${count(value, value < 10 ? 1 : 0)}\u00a0${unit}` : duration(seconds);
}

/** @param {number} perSecond */
export function rate(perSecond) {
  return count(perSecond, perSecond < 0.1 ? 3 : perSecond < 1 ? 2 : perSecond < 20 ? 1 : 0);
}

/**
 * @param {string} then
 * @param {string} now By the server's clock too: that of the browser may be wrong.
 */
export function age(then, now) {
  const seconds = (Date.parse(now) - Date.parse(then)) / 1000;
  return seconds < 10 ? t.justNow : t.ago(duration(seconds));
}

/** @param {string | number} time */
export function moment(time) {
  return `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;
}

/** @param {number} time */
export function timeOfDay(time) {
  return new Date(time).toISOString().slice(11, 19);
}

/**
 * Names in a sentence; there may be hundreds.
 * @param {string[]} names
 */
export function list(names) {
  return names.length > 5 ? t.andMore(names.slice(0, 4).join(', '), names.length - 4) : names.join(', ');
}
