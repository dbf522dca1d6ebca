// Arranges the sessions that wait for locks under the sessions that they wait for.
/** @import { Session } from './types.js' */

/**
 * @typedef {object} Chain
 * @property {number} pid The session at its head; 0 stands for the prepared transactions.
 * @property {number} blocked How many sessions wait for the head, directly or through others.
 * @property {{ session: Session, depth: number }[]} waiters Each follows a session that blocks it.
 */

/**
 * A session with several blockers is listed once, but counts for each. The chain that blocks the most sessions comes first.
 * @param {Session[]} sessions
 * @returns {Chain[]}
 */
export function chainsOf(sessions) {
  const waitersOf = Map.groupBy(sessions.flatMap(session => session.blockedBy.map(pid => ({ pid, session }))), wait => wait.pid);
  const waiting = new Set(sessions.filter(session => session.blockedBy.length > 0).map(session => session.pid));
  /** @type {Set<number>} */
  const listed = new Set();

  /**
   * @param {number} pid
   * @param {Set<number>} met Sessions to skip. Those that are returned are added.
   * @returns {Chain['waiters']}
   */
  function below(pid, met, depth = 1) {
    const direct = (waitersOf.get(pid) ?? []).map(wait => wait.session).filter(session => !met.has(session.pid));
    direct.forEach(session => met.add(session.pid));
    return direct.flatMap(session => [{ session, depth }, ...below(session.pid, met, depth + 1)]);
  }

  /** @param {number[]} pids */
  const chains = pids => pids.map(pid => ({ pid, blocked: below(pid, new Set([pid])).length }))
    .sort((one, other) => other.blocked - one.blocked)
    .flatMap(head => listed.has(head.pid) ? [] : [{ ...head, waiters: below(head.pid, listed.add(head.pid)) }]);

  // Sessions that wait for each other in a cycle have no head that runs, so one of them takes that place.
  const holders = [...waitersOf.keys()];
  return [...chains(holders.filter(pid => !waiting.has(pid))), ...chains(holders.filter(pid => !listed.has(pid)))];
}
