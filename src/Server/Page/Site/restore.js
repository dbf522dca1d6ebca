// The moments that can be restored, as a line, and the command that restores what is chosen.
/** @import { Backup, Picture, Shelf, Span } from './types.js' */
import { instancesOf } from './cluster.js';
import { act, h, valueOf } from './dom.js';
import { command, notice, quoted } from './parts.js';
import { moment, t } from './words.js';

/** @typedef {Omit<Span, 'from' | 'to'> & { from: number, to: number }} Stretch Its ends are in milliseconds since 1970. */

const NEWEST = 'newest', MOMENT = 'moment';

/** What is chosen. The source is a backup's name or one of the two words above; the time is in milliseconds since 1970. */
const wish = { source: '', time: 0, target: /** @type {keyof typeof t.targets} */ ('directory'), table: '' };

/** @param {string} name */
export function chooseBackup(name) {
  wish.source = name;
  document.getElementById('source')?.focus();
  document.querySelector('.restore')?.scrollIntoView({ block: 'nearest' });
}

/** @param {number} time */
function chooseMoment(time) {
  if (!Number.isNaN(time)) {
    wish.source = MOMENT;
    wish.time = time;
  }
}

/**
 * Why a backup cannot be restored; null when nothing is known against it.
 * @param {Shelf} seen
 * @param {Backup} backup
 * @returns {string | null}
 */
export function flawOf(seen, backup) {
  const parent = seen.backups.find(other => other.name === backup.continues && other.name < backup.name);
  return backup.problem ?? backup.damage ?? (backup.continues !== null && (!parent || flawOf(seen, parent) !== null) ? t.needsDamaged : null);
}

/**
 * None if an instance of 0.2.0 says that tables are spread: its archive then promises no point in time.
 * @param {Shelf} seen
 */
function spansOf(seen) {
  const all = seen.window?.some(span => span.state === 'spread') ? [] : seen.window ?? [];
  return all.flatMap(({ from, to, ...rest }) => to === null ? [] : withoutDamage(seen, { ...rest, from: Date.parse(from ?? to), to: Date.parse(to) }));
}

/**
 * The server believes manifests. A stretch whose backup was found damaged is a gap up to the next good one.
 * @param {Shelf} seen
 * @param {Stretch} span
 * @returns {Stretch[]}
 */
function withoutDamage(seen, span) {
  const first = seen.backups.find(backup => backup.name === span.backup);
  if (!first || flawOf(seen, first) === null) {
    return [span];
  }

  const good = seen.backups.find(backup => backup.name > first.name && backup.cluster === first.cluster && flawOf(seen, backup) === null);
  const from = Date.parse(good?.moment ?? '');
  const gap = { ...span, state: /** @type {const} */ ('gap'), note: `${t.damaged}: ${first.name}` };
  return from <= span.to ? [{ ...gap, to: from }, { ...span, from }] : [gap];
}

/**
 * The archive has no word of a time in which nothing was committed: the last stretch reaches to the present while nothing is pending.
 * @param {Shelf} seen
 */
function lineOf(seen) {
  const spans = spansOf(seen);
  return spans.map((span, index) => {
    const next = spans[index + 1];
    return span.state === 'reachable' ? { ...span, to: Math.max(span.to, next?.from ?? (seen.isPrimary ? Date.parse(seen.at) : 0)), last: span.to } : { ...span, last: span.to };
  });
}

/** @param {Shelf} seen */
export function windowView(seen) {
  const spans = lineOf(seen);
  if (seen.window !== null && spans.length === 0) {
    const spread = seen.window.find(span => span.state === 'spread');
    return spread && notice('warn', spread.note);
  }

  const first = Math.min(...spans.map(span => span.from)), last = Date.parse(seen.at);

  /** @param {number} time */
  const place = time => Math.min(1, Math.max(0, (time - first) / Math.max(1, last - first))).toFixed(4);
  const chosen = wish.source === MOMENT ? wish.time : last;
  return h('section.panel', { key: 'window' },
    h('h2', null, t.windowTitle),
    seen.window === null ? h('p.quiet', null, t.noArchive) : [
      h('div.line', null,
        spans.map(span => h('span.span', { class: span.state, '--from': place(span.from), '--to': place(span.to) })),
        seen.backups.map(({ moment: made }) => made !== null && Date.parse(made) >= first && h('span.stop', { '--from': place(Date.parse(made)) })),
        h('input', {
          type: 'range', min: Math.ceil(first / 1000), max: Math.floor(last / 1000), value: String(Math.floor(chosen / 1000)), 'aria-label': t.pickMoment, 'aria-valuetext': moment(chosen),
          oninput: act(event => chooseMoment(1000 * Number(valueOf(event)))),
        })),
      h('div.ends', null, h('span', null, moment(first)), h('span', null, moment(last))),
      h('ul.legend', null, h('li.backup', null, t.backup.toLowerCase()), Object.entries(t.spans).map(([state, name]) => h('li', { class: state }, name))),
      ...spans.filter(span => span.state === 'gap').slice(-3).map(span => notice('warn', `${moment(span.from)} – ${moment(span.to)}`, h('p', null, span.note))),
    ]);
}

/**
 * The options that say what is restored, or why it cannot be.
 * @param {Shelf} seen
 * @param {string} source
 * @returns {string[] | string}
 */
function sourceWords(seen, source) {
  const directory = seen.directory ?? 'BACKUP_DIR';
  const backup = seen.backups.find(one => one.name === source);
  if (backup) {
    return flawOf(seen, backup) === null ? ['--path', `${directory}/${backup.name}`] : t.restoreDamaged;
  }

  const all = ['--path', directory, '--archive', seen.archive ?? 'ARCHIVE_DIR'];
  if (source === NEWEST) {
    return all;
  }

  const span = lineOf(seen).find(one => one.state === 'reachable' && one.from <= wish.time && wish.time <= one.to);
  if (!span) {
    return t.inGap;
  }

  // behind the last commit only its position names the moment
  return [...all, ...wish.time < span.last ? ['--to-time', new Date(wish.time).toISOString().replace('.000Z', 'Z')] : ['--to-lsn', String(span.toLsn)]];
}

/** @param {Picture} picture */
function targetWords(picture) {
  const table = wish.table.trim() || 'TABLE';
  const peer = instancesOf(picture).find(one => one.name === picture.seenBy)?.binaryAddress ?? 'HOST:PORT';
  return {
    directory: ['--instance-dir', 'restored'],
    table: ['--table', table, '--as', table.replace(/"?$/, '_restored$&'), '--peer', peer],
    replace: ['--config', 'CONFIG', '--replace'],
  }[wish.target];
}

/**
 * @param {string} label
 * @param {Record<string, import('./dom.js').Value>} props
 * @param {string[][]} options Each a value and its name.
 */
function select(label, props, options) {
  return h('label', { key: label }, label, h('select', props, options.map(([value, name]) => h('option', { key: value, value }, name))));
}

/**
 * @param {Shelf} seen
 * @param {Picture} picture
 */
export function restoreView(seen, picture) {
  const reachable = spansOf(seen).findLast(span => span.state === 'reachable');
  const sources = [
    ...reachable ? [[NEWEST, t.newestMoment], [MOMENT, t.aMoment]] : [],
    ...seen.backups.filter(backup => backup.moment !== null).reverse().map(backup => [backup.name, `${t.backup} ${backup.name}`]),
  ];
  const source = (sources.find(([value]) => value === wish.source) ?? sources[0])?.[0];
  if (source === undefined) {
    return null;
  }

  const words = sourceWords(seen, source);
  const chooseSource = act(event => {
    wish.source = valueOf(event);
    wish.time ||= Math.ceil((reachable?.to ?? 0) / 1000) * 1000;
  });
  const chooseTarget = act(event => Object.assign(wish, { target: valueOf(event) }));
  return h('section.panel.restore', { key: 'restore' },
    h('h2', null, t.restoreTitle),
    h('p.quiet', null, t.restoreHint),
    h('div.fields', { key: 'fields' },
      select(t.restoreFrom, { id: 'source', value: source, onchange: chooseSource }, sources),
      source === MOMENT && h('label', { key: 'time' }, t.momentUtc, h('input', {
        type: 'datetime-local', step: 1, value: new Date(wish.time).toISOString().slice(0, 19), onchange: act(event => chooseMoment(Date.parse(`${valueOf(event)}Z`))),
      })),
      select(t.restoreTo, { value: wish.target, onchange: chooseTarget }, Object.entries(t.targets)),
      wish.target === 'table' && h('label', { key: 'table' }, t.table, h('input', {
        value: wish.table, autocapitalize: 'none', spellcheck: 'false', oninput: act(event => Object.assign(wish, { table: valueOf(event) })),
      }))),
    typeof words === 'string' ? notice('warn', words) : [
      command(['picodata', 'restore', ...words, ...seen.isEncrypted ? ['--key', 'KEY_FILE'] : [], ...targetWords(picture)].map(quoted).join(' ')),
      h('p.quiet', null, t.targetHints[wish.target]),
    ]);
}
