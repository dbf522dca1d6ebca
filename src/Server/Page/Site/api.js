// The session, and requests in it. Tokens live as long as the tab.
/** @import { Tokens } from './types.js' */
import { redraw } from './dom.js';

/** An answer that is no success; its status is 0 when none has come. */
export class Refusal extends Error {
  /**
   * @param {number} status
   * @param {string} message
   */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

const STORED = 'picodata.session';

/** @type {(Tokens & { user: string }) | null} */
let session = JSON.parse(sessionStorage.getItem(STORED) ?? 'null');

/** @type {Promise<void> | null} */
let refreshing = null;

/** True when the last session was ended by the server. */
export let wasEnded = false;

/** Null while nobody is logged in. */
export function user() {
  return session?.user ?? null;
}

/** @param {typeof session} next */
function keep(next) {
  session = next;
  sessionStorage.setItem(STORED, JSON.stringify(next));
  redraw();
}

/**
 * @param {string} method
 * @param {string} route Below /api/v1. It is asked relative to the page, which a proxy may show under a path of its own.
 * @param {{ token?: string, body?: object, patience?: number }} parts Patience is in milliseconds.
 * @returns {Promise<unknown>}
 */
async function send(method, route, { token, body, patience = 25000 }) {
  const headers = { ...token && { Authorization: `Bearer ${token}` }, ...body && { 'Content-Type': 'application/json' } };
  const response = await fetch(`api/v1/${route}`, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(patience) }).catch(() => null);
  const answer = await response?.json().catch(() => null);
  if (!response?.ok || (answer === null && response.status !== 204)) {
    throw new Refusal(answer?.errorMessage ? response?.status ?? 0 : 0, answer?.errorMessage ?? '');
  }

  return answer;
}

/**
 * @param {string} username
 * @param {string} password
 */
export async function logIn(username, password) {
  const tokens = /** @type {Tokens} */ (await send('POST', 'session', { body: { username, password } }));
  wasEnded = false;
  keep({ ...tokens, user: username });
}

export async function logOut() {
  // the tab forgets its tokens also when the instance does not answer
  await ask('DELETE', 'session', { patience: 2000 }).catch(() => {});
  wasEnded = false;
  keep(null);
}

/** @param {NonNullable<typeof session>} old */
async function refresh(old) {
  try {
    const tokens = /** @type {Tokens} */ (await send('GET', 'session', { token: old.refresh }));
    if (session === old) {
      keep({ ...old, ...tokens });
    }
  } catch (refusal) {
    if (session === old && refusal instanceof Refusal && refusal.status === 401) {
      wasEnded = true;
      keep(null);
    }

    throw refusal;
  } finally {
    refreshing = null;
  }
}

/**
 * A request of the user. Throws a `Refusal`.
 * @param {string} method
 * @param {string} route
 * @param {{ body?: object, patience?: number }} [parts]
 */
export async function ask(method, route, parts = {}) {
  const used = session;
  try {
    return await send(method, route, { ...parts, token: used?.auth });
  } catch (refusal) {
    if (!(refusal instanceof Refusal) || refusal.status !== 401 || !used || session?.user !== used.user) {
      throw refusal;
    }

    await (session === used ? refreshing ??= refresh(used) : null);
    return send(method, route, { ...parts, token: session?.auth });
  }
}

/**
 * The newest answer of a route, asked again and again while it is shown.
 * @template T
 */
export class Feed {
  /** @type {T | null} */
  value = null;

  /** @type {Refusal | null} */
  failure = null;

  #isAsking = false;
  #nextAt = 0;
  #askedAt = 0;
  #era = 0;

  /**
   * @param {string} route
   * @param {(value: T | null, took: number) => number} pause Milliseconds between an answer, which took so many, and the next question.
   * @param {number} [patience]
   */
  constructor(route, pause, patience) {
    this.route = route;
    this.pause = pause;
    this.patience = patience;
  }

  /** Milliseconds for which an answer has been owed. */
  get waitsFor() {
    return this.#isAsking ? performance.now() - this.#askedAt : 0;
  }

  /** Asks when it is time. */
  async tick() {
    if (this.#isAsking || performance.now() < this.#nextAt) {
      return;
    }

    const era = this.#era;
    this.#isAsking = true;
    this.#askedAt = performance.now();
    const answer = await ask('GET', this.route, { patience: this.patience }).catch(refusal => refusal);
    this.#isAsking = false;
    if (era === this.#era) {
      this.failure = answer instanceof Refusal ? answer : null;
      if (!this.failure) {
        this.take(/** @type {T} */ (answer));
      }

      this.#nextAt = performance.now() + (this.failure ? 500 : this.pause(this.value, performance.now() - this.#askedAt));
      redraw();
    }
  }

  /** @param {T} answer */
  take(answer) {
    this.value = answer;
  }

  /** What is on its way is outdated: asks anew. */
  renew() {
    this.#era++;
    this.#nextAt = 0;
  }

  /** The next user sees nothing of it. */
  forget() {
    this.renew();
    this.value = this.failure = null;
  }
}
