// The backups: how good they are, making and proving them, and their list.
/** @import { Backup, Job, Picture, Shelf } from './types.js' */
import { ask, Feed } from './api.js';
import { act, h, redraw } from './dom.js';
import { cell, command, facts, notice, reasonOf, sign, table } from './parts.js';
import { chooseBackup, flawOf, restoreView, windowView } from './restore.js';
import { age, count, duration, moment, size, t } from './words.js';

/** So many are listed until all are asked for. */
const NEWEST = 8;

/** @type {Feed<Shelf>} */
export const shelf = new Feed('backups', seen => seen && isBusy(seen) ? 300 : 1500);

/** @type {unknown} */
let refusal = null;

/** @type {string | null} Id of the job that this page has ordered last. */
let ordered = null;

/** @type {string | null} Id of the last ordered job whose end this page has shown. */
let ended = null;
let showsAll = false;

/** @param {Shelf} seen */
function isBusy(seen) {
  return seen.progress !== null || seen.job?.ended === null;
}

/**
 * A button that orders a job. It stays in reach of the keyboard while another job runs.
 * @param {Shelf} seen
 * @param {string} route
 * @param {object} body
 */
function ordering(seen, route, body) {
  const isOff = isBusy(seen) || !seen.isPrimary;
  async function order() {
    try {
      const job = /** @type {Job} */ (await ask('POST', route, { body }));
      shelf.renew();
      shelf.value &&= { ...shelf.value, job };
      ordered = job.id;
      refusal = null;
    } catch (failure) {
      refusal = failure;
    }

    redraw();
  }

  return { type: 'button', 'aria-disabled': isOff, onclick: isOff ? null : order };
}

/** @param {Shelf} seen */
function workView(seen) {
  const { job, progress } = seen;
  ended = job?.ended && job.id === ordered ? job.id : ended;
  if (isBusy(seen)) {
    const own = job?.ended === null ? job : null;
    const percent = own && own.kind !== 'backup' ? own.percent : progress && 100 * progress.bytesDone / Math.max(1, progress.bytesTotal);
    const what = [t.running[own?.kind ?? 'backup'], own?.backup].filter(Boolean).join(' ');
    const far = [percent !== null && `${count(percent)}%`, progress?.secondsLeft && t.left(duration(progress.secondsLeft))].filter(Boolean).join(', ');
    return h('div.panel.work', { key: 'work' },
      h('b', { role: 'status' }, what), h('span.quiet', null, far),
      h('progress', percent === null ? { key: 'unknown', 'aria-label': what } : { 'aria-label': what, max: 100, value: percent }));
  }

  if (ordered !== ended && seen.directory !== null && !job) {
    return notice('warn', t.jobLost);
  }

  if (!job?.ended || (job.id !== ordered && job.error === null)) {
    return null;
  }

  const headline = [(job.error === null ? t.done : t.failed)[job.kind], job.backup].filter(Boolean).join(': ');
  return notice(job.error === null ? 'ok' : 'bad', h('b', null, headline), [job.error, ...job.notes].map(line => line !== null && h('p', null, line)));
}

/**
 * @param {Shelf} seen
 * @param {Picture} picture
 */
function summary(seen, picture) {
  const good = seen.backups.filter(backup => backup.cluster === picture.name && flawOf(seen, backup) === null);

  /** @param {'moment' | 'verified' | 'restored'} when */
  function last(when) {
    const found = good.filter(backup => backup[when]).sort((one, other) => Date.parse(one[when] ?? '') - Date.parse(other[when] ?? '')).at(-1);
    const note = when === 'restored' ? t.took(duration(found?.restoreSeconds ?? 0)) : when === 'moment' ? moment(found?.moment ?? 0) : found?.name;
    return found ? [h('b', null, age(found[when] ?? '', seen.at)), h('span.quiet', null, note)] : h('b.warn', null, sign('warn'), t.never);
  }

  return facts('tiles', [[t.newest, last('moment')], [t.lastVerified, last('verified')], [t.lastProved, last('restored')]]);
}

/**
 * @param {Shelf} seen
 * @param {Picture} picture
 * @param {Backup} backup
 */
function row(seen, picture, backup) {
  const flaw = flawOf(seen, backup);
  const kind = [backup.continues ? t.continues(backup.continues) : t.full, backup.cluster !== picture.name && t.ofCluster(backup.cluster ?? '')].filter(Boolean).join(', ');
  const verifying = `backups/${backup.name}/verify`;
  const never = h('span.quiet', null, t.never);

  /** @param {string} time */
  const when = time => h('span', { title: moment(time) }, age(time, seen.at));
  return h('tr', { key: backup.name, 'data-backup': backup.name },
    cell(t.backup, h('b.mono', null, backup.name), backup.moment !== null && h('small', null, kind), flaw !== null && h('small.flaw', null, flaw)),
    cell(t.age, backup.moment && when(backup.moment)),
    cell(t.size, backup.bytes !== null && size(backup.bytes), backup.rows !== null && h('small', null, t.lagRows(count(backup.rows)))),
    cell(t.verified, backup.damage ? h('b.bad', null, sign('bad'), t.damaged) : backup.verified ? [flaw === null && sign('ok'), when(backup.verified)] : never),
    cell(t.proved, backup.restored ? [flaw === null && sign('ok'), when(backup.restored), h('small', null, t.took(duration(backup.restoreSeconds ?? 0)))] : never),
    h('td.buttons', null, backup.moment !== null && [
      seen.directory !== null && h('button', ordering(seen, verifying, {}), t.verify),
      seen.directory !== null && !seen.isEncrypted && h('button', ordering(seen, verifying, { restore: true }), t.trial),
      h('button', { onclick: act(() => chooseBackup(backup.name)) }, t.restore),
    ]));
}

/**
 * @param {Shelf} seen
 * @param {Picture} picture
 */
function listView(seen, picture) {
  if (seen.backups.length === 0) {
    return seen.problem === null && h('div.panel', { key: 'none' }, h('p', null, t.noBackups), command("ALTER SYSTEM SET backup_schedule = '30 2 * * *';"));
  }

  // the one that is being made has the progress bar, and is no failure
  const made = seen.backups.filter(backup => backup.name !== seen.progress?.name);
  const shown = made.slice(showsAll ? 0 : -NEWEST).reverse();
  const showAll = act(() => {
    showsAll = true;
  });
  return h('div.panel.list', { key: 'list' },
    table([t.backup, t.age, t.size, t.verified, t.proved, t.actions], shown.map(backup => row(seen, picture, backup))),
    shown.length < made.length && h('button.plain.more', { onclick: showAll }, t.showAll(made.length)));
}

/** @param {Picture} picture */
export function backupsView(picture) {
  const seen = shelf.value;
  return h('div.stack', { key: 'backups' },
    h('div.title', { key: 'title' },
      h('div', null, h('h1', null, t.backups), seen && h('p.quiet', null, seen.directory === null ? t.adminOnly : t.shelfAt(seen.directory, seen.instance))),
      seen?.directory && h('div.buttons', null,
        h('button', ordering(seen, 'backups', { incremental: true }), t.backUpChanges),
        h('button.main', ordering(seen, 'backups', {}), t.backUp))),
    [shelf.failure, refusal].map(failure => failure !== null && notice('bad', reasonOf(failure))),
    seen === null ? !shelf.failure && h('p.quiet', null, t.loading) : [
      !seen.isPrimary && notice('warn', t.shelfOfReplica(seen.instance)),
      seen.problem !== null && notice('bad', seen.problem),
      workView(seen),
      summary(seen, picture),
      listView(seen, picture),
      windowView(seen),
      restoreView(seen, picture),
    ]);
}
