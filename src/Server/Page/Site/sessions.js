// The sessions of the home's primary, the slowest first, who blocks whom, and the means to stop them.
/** @import { Chain } from './blocking.js' */
/** @import { Activity, Level, Session } from './types.js' */
import { ask, Feed } from './api.js';
import { chainsOf } from './blocking.js';
import { act, h, redraw } from './dom.js';
import { cell, notice, reasonOf, statementText, table } from './parts.js';
import { duration, t } from './words.js';

/** Seconds from which a statement or an open transaction stands out. */
const SLOW = 5;

/** What `pg_stat_activity` has in the place of another user's statement. */
const HIDDEN = '<insufficient privilege>';

/** How many waiters of a chain are listed until all are asked for. */
const FIRST_WAITERS = 5;

/** @type {Feed<Activity>} */
export const activity = new Feed('activity', () => 1000);

/** @type {[Level, string] | null} */
let outcome = null;
let showsIdle = false;
let showsAllWaiters = false;

addEventListener('hashchange', () => {
  outcome = null;
  showsAllWaiters = false;
});

/**
 * @param {Session} session
 * @param {'cancel' | 'terminate'} signal
 */
async function stop(session, signal) {
  if (signal === 'terminate' && !confirm(t.confirmTerminate(session.pid, session.user))) {
    return;
  }

  try {
    const body = { start: signal === 'cancel' ? session.statementStart : session.sessionStart };
    const { isSent } = /** @type {{ isSent: boolean }} */ (await ask('POST', `activity/${session.pid}/${signal}`, { body }));
    outcome = isSent ? ['ok', (signal === 'cancel' ? t.cancelled : t.terminated)(session.pid)] : ['warn', t.tooLate];
  } catch (failure) {
    outcome = ['bad', reasonOf(failure)];
  }

  activity.renew();
  redraw();
}

/**
 * @param {Session} session
 * @param {{ blocked?: number, depth?: number }} [place] In a chain: how many sessions its head blocks, or how deep a waiter is.
 */
function row(session, { blocked, depth } = {}) {
  const isSlow = session.state !== 'idle' && session.seconds >= SLOW;
  const isHidden = session.query === HIDDEN;
  const kind = session.waitsForLock || session.state.startsWith('idle in') ? 'Behind' : session.state === 'active' && 'InSync';
  return h('tr', { key: session.pid, 'data-pid': session.pid, class: depth !== undefined && 'waiter', '--depth': Math.min(depth ?? 0, 5) },
    cell(t.client, h('b', null, session.user), h('small', null, [`#${session.pid}`, session.database, session.application, session.address].filter(Boolean).join(' · '))),
    cell(t.state, !isHidden && h('span.tag', { class: kind }, session.waitsForLock ? t.waitsForLock : t.sessionStates[session.state] ?? session.state),
      session.blockedBy.length > 0
        && h('small', null, t.heldBy(session.blockedBy.map(pid => pid === 0 ? t.prepared : `#${pid}`).join(', '))),
      blocked !== undefined && h('small', null, h('b', null, t.blocks(blocked)))),
    cell(t.time, !isHidden && h(isSlow ? 'b.warn' : 'span', null, duration(session.seconds))),
    cell(t.statement, isHidden ? h('span.quiet', null, t.notYours) : statementText(session.query)),
    h('td.buttons', null, !isHidden && [
      session.state === 'active' && h('button', { key: 'cancel', onclick: () => stop(session, 'cancel') }, t.cancel),
      h('button.danger', { onclick: () => stop(session, 'terminate') }, t.terminate),
    ]));
}

/** @param {Chain} chain Its head is a prepared transaction, or a session that has just ended. */
function rowWithoutSession({ pid, blocked }) {
  return h('tr', { key: pid },
    cell(t.client, h('b', null, pid === 0 ? t.prepared : `#${pid}`)),
    cell(t.state, h('small', null, h('b', null, t.blocks(blocked)))),
    cell(t.time),
    cell(t.statement, h('span.quiet', null, pid === 0 ? t.endPrepared : t.tooLate)),
    h('td.buttons', null));
}

function columns() {
  return [t.client, t.state, t.time, t.statement, t.actions];
}

/**
 * @param {Chain[]} chains
 * @param {Session[]} sessions
 */
function blockingView(chains, sessions) {
  const rows = chains.flatMap(chain => {
    const head = sessions.find(session => session.pid === chain.pid);
    const waiters = showsAllWaiters ? chain.waiters : chain.waiters.slice(0, FIRST_WAITERS);
    return [head ? row(head, chain) : rowWithoutSession(chain), ...waiters.map(waiter => row(waiter.session, waiter))];
  });
  const all = chains.length + chains.flatMap(chain => chain.waiters).length;
  const showAll = act(() => {
    showsAllWaiters = true;
  });
  return h('section.panel.list.sessions.blocking', { key: 'blocking' },
    h('h2', null, t.whoBlocks), table(columns(), rows), rows.length < all && h('button.plain.more', { onclick: showAll }, t.showAll(all)));
}

export function sessionsView() {
  // an old list would offer to stop what has long ended
  const seen = activity.failure ? null : activity.value;
  const sessions = seen?.sessions ?? [];
  const chains = chainsOf(sessions);
  const chained = new Set(chains.flatMap(chain => [chain.pid, ...chain.waiters.map(waiter => waiter.session.pid)]));
  const others = sessions.filter(session => !chained.has(session.pid));
  const idle = others.filter(session => session.state === 'idle').length;
  const shown = others.filter(session => showsIdle || session.state !== 'idle');
  const toggle = act(() => {
    showsIdle = !showsIdle;
  });
  return h('div.stack', { key: 'sessions' },
    h('div.title', { key: 'title' },
      h('div', null, h('h1', null, t.sessions), seen && h('p.quiet', null, t.sessionsAt(seen.instance))),
      h('label.check', null, h('input', { type: 'checkbox', checked: showsIdle, onchange: toggle }), t.showIdle(idle))),
    activity.failure && notice('bad', reasonOf(activity.failure)),
    chains.length > 0 && blockingView(chains, sessions),
    shown.length > 0 ? h('div.panel.list.sessions', { key: 'list' }, table(columns(), shown.map(session => row(session))))
      : !activity.failure && chains.length === 0 && h('p.panel.quiet', null, seen ? t.nobodyWorks : t.loading),
    outcome && notice(...outcome));
}
