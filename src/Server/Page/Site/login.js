import { logIn, Refusal, wasEnded } from './api.js';
import { h, redraw } from './dom.js';
import { notice, reasonOf } from './parts.js';
import { t } from './words.js';

/** @type {unknown} */
let failure = null;
let isBusy = false;

/** @param {Event} event */
async function submit(event) {
  event.preventDefault();
  if (isBusy) {
    return;
  }

  const said = new FormData(/** @type {HTMLFormElement} */ (event.target));
  isBusy = true;
  failure = null;
  redraw();
  await logIn(String(said.get('username')), String(said.get('password'))).catch(refusal => {
    failure = refusal;
  });
  isBusy = false;
  redraw();
}

export function loginView() {
  const isWrong = failure instanceof Refusal && failure.status === 401;
  return h('main.login', { key: 'login' },
    h('form.panel', { onsubmit: submit },
      h('h1', null, t.logIn),
      h('p.quiet', null, t.logInHint),
      !isSecureContext && notice('warn', t.notEncrypted),
      failure ? notice('bad', isWrong ? t.wrongPassword : reasonOf(failure)) : wasEnded && notice('warn', t.sessionEnded),
      h('label', null, t.user, h('input', { name: 'username', autocomplete: 'username', autocapitalize: 'none', spellcheck: 'false', required: true, autofocus: true })),
      h('label', null, t.password, h('input', { name: 'password', type: 'password', autocomplete: 'current-password', required: true })),
      h('button.main', { 'aria-disabled': isBusy }, t.logIn)));
}
