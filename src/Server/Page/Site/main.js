// The frame of the page, and its clock. Only what is shown is asked for, and the load, so that its graphs have a past when they are opened.
// A hidden tab asks for nothing.
/** @import { Picture } from './types.js' */
import { Feed, logOut, user } from './api.js';
import { backupsView, shelf } from './backups.js';
import { act, drawWith, h, patch, redraw } from './dom.js';
import { load } from './load.js';
import { loginView } from './login.js';
import { notice, reasonOf } from './parts.js';
import { pictureView } from './picture.js';
import { activity, sessionsView } from './sessions.js';
import { costs, statementsView } from './statements.js';
import { tables, tablesView } from './tables.js';
import { staleVerdict, verdictOf, verdictView } from './verdict.js';
import { language, switchLanguage, t } from './words.js';

const SECTIONS = /** @type {const} */ (['cluster', 'statements', 'sessions', 'tables', 'backups']);
const THEME = 'picodata.theme';

/** Milliseconds after which a picture that is owed makes the last one old. */
const STALE_AFTER = 2000;

/** @type {Feed<Picture>} */
const picture = new Feed('picture', () => 200, 8000);

const VIEWS = { cluster: pictureView, statements: statementsView, sessions: sessionsView, tables: tablesView, backups: backupsView };
const FEEDS = { cluster: picture, statements: costs, sessions: activity, tables, backups: shelf };

let isStale = false;

function section() {
  return SECTIONS.find(name => location.hash === `#${name}`) ?? 'cluster';
}

function switchTheme() {
  const isDark = (localStorage.getItem(THEME) ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark';
  localStorage.setItem(THEME, isDark ? 'light' : 'dark');
}

function header() {
  const name = user();
  return h('header', null,
    h('div.brand', null, h('img', { src: 'page/icon.svg', alt: '', width: 26, height: 26 }), h('b', null, 'Picodata'), picture.value && h('span', null, picture.value.name)),
    name !== null && h('nav', { 'aria-label': t.sections }, SECTIONS.map(one => h('a', { href: `#${one}`, 'aria-current': one === section() ? 'page' : null }, t[one]))),
    h('div.tools', { key: 'tools' },
      h('button.plain', { lang: language === 'ru' ? 'en' : 'ru', onclick: act(switchLanguage) }, t.otherLanguage),
      h('button.plain.theme', { 'aria-label': t.theme, title: t.theme, onclick: act(switchTheme) }),
      name !== null && h('button.plain', { onclick: logOut }, h('span.who', null, `${name} · `), t.logOut)));
}

function content() {
  const seen = picture.value;
  if (!seen) {
    document.title = 'Picodata';
    return h('main', null, h('h1.unseen', null, t[section()]), picture.failure ? notice('bad', reasonOf(picture.failure)) : h('p.quiet', null, t.loading));
  }

  const verdict = isStale ? staleVerdict(seen) : verdictOf(seen);
  document.title = `${verdict.level === 'ok' ? '' : `${verdict.headline} · `}${seen.name} · Picodata`;
  const isCluster = section() === 'cluster';
  return h('main', { key: section(), class: isStale && 'stale' },
    isCluster && h('h1.unseen', null, t.cluster),
    (isCluster || verdict.level !== 'ok') && verdictView(verdict, seen, isCluster),
    VIEWS[section()](seen));
}

function draw() {
  document.documentElement.lang = language;
  document.documentElement.dataset.theme = localStorage.getItem(THEME) ?? '';
  if (user() === null) {
    [load, ...Object.values(FEEDS)].forEach(feed => feed.forget());
    document.title = 'Picodata';
  }

  patch(/** @type {Element} */ (document.getElementById('app')), [header(), user() === null ? loginView() : content()]);
}

function tick() {
  if (user() === null || document.hidden) {
    return;
  }

  picture.tick();
  load.tick();
  FEEDS[section()].tick();
  if (isStale !== (picture.failure !== null || picture.waitsFor > STALE_AFTER)) {
    isStale = !isStale;
    redraw();
  }
}

drawWith(draw);
addEventListener('hashchange', redraw);
setInterval(tick, 50);
redraw();
