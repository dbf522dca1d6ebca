// The sessions of the home's primary, the slowest first, and the means to stop them.
/** @import { Activity, Level, Session } from './types.js' */
import { ask, Feed } from './api.js';
import { act, h, redraw } from './dom.js';
import { cell, notice, reasonOf, table } from './parts.js';
import { duration, t } from './words.js';

/** Seconds from which a statement or an open transaction stands out. */
const SLOW = 5;

/** What `pg_stat_activity` has in the place of another user's statement. */
const HIDDEN = '<insufficient privilege>';

/** @type {Feed<Activity>} */
export const activity = new Feed('activity', () => 1000);

/** @type {[Level, string] | null} */
let outcome = null;
let showsIdle = false;

addEventListener('hashchange', () => {
  outcome = null;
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
 * Escapes the characters that reorder text, so that a statement reads as the server reads it.
 * @param {string} text
 */
function visible(text) {
  return text.replace(/\p{Bidi_Control}/gu, mark => `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** @param {Session} session */
function row(session) {
  const isSlow = session.state !== 'idle' && session.seconds >= SLOW;
  const isHidden = session.query === HIDDEN;
  const kind = session.waitsForLock || session.state.startsWith('idle in') ? 'Behind' : session.state === 'active' && 'InSync';
  return h('tr', { key: session.pid, 'data-pid': session.pid },
    cell(t.client, h('b', null, session.user), h('small', null, [`#${session.pid}`, session.database, session.application, session.address].filter(Boolean).join(' · '))),
    cell(t.state, !isHidden && h('span.tag', { class: kind }, session.waitsForLock ? t.waitsForLock : t.sessionStates[session.state] ?? session.state),
      session.blockedBy.length > 0 && h('small', null, t.heldBy(session.blockedBy.map(pid => pid === 0 ? t.prepared : `#${pid}`).join(', ')))),
    cell(t.time, !isHidden && h(isSlow ? 'b.warn' : 'span', null, duration(session.seconds))),
    cell(t.statement, isHidden ? h('span.quiet', null, t.notYours) : h('code.statement', { tabindex: session.query.length > 150 || session.query.includes('\n') ? 0 : null }, visible(session.query))),
    h('td.buttons', null, !isHidden && [
      session.state === 'active' && h('button', { key: 'cancel', onclick: () => stop(session, 'cancel') }, t.cancel),
      h('button.danger', { onclick: () => stop(session, 'terminate') }, t.terminate),
    ]));
}

export function sessionsView() {
  // an old list would offer to stop what has long ended
  const seen = activity.failure ? null : activity.value;
  const idle = seen?.sessions.filter(session => session.state === 'idle').length ?? 0;
  const shown = seen?.sessions.filter(session => showsIdle || session.state !== 'idle') ?? [];
  const toggle = act(() => {
    showsIdle = !showsIdle;
  });
  return h('div.stack', { key: 'sessions' },
    h('div.title', { key: 'title' },
      h('div', null, h('h1', null, t.sessions), seen && h('p.quiet', null, t.sessionsAt(seen.instance))),
      h('label.check', null, h('input', { type: 'checkbox', checked: showsIdle, onchange: toggle }), t.showIdle(idle))),
    activity.failure && notice('bad', reasonOf(activity.failure)),
    shown.length > 0 ? h('div.panel.list.sessions', { key: 'list' }, table([t.client, t.state, t.time, t.statement, t.actions], shown.map(row)))
      : !activity.failure && h('p.panel.quiet', null, seen ? t.nobodyWorks : t.loading),
    outcome && notice(...outcome));
}
