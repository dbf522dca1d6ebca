// What is pointed at in the picture, and the panel that tells what its loss would cost.
/** @import { Instance, Loss, Part, Picture } from './types.js' */
import { consequencesOf, hasMajority, holds, instancesOf, isSame, kindsOfLoss, levelOf, nameOf } from './cluster.js';
import { act, h, redraw } from './dom.js';
import { facts, sign } from './parts.js';
import { count, moment, size, t } from './words.js';

/** @type {Part | null} */
let hovered = null;

/** @type {Part | null} */
let kept = null;

/** @returns {Part | null} */
export function pointed() {
  return hovered ?? kept;
}

function letGo() {
  hovered = kept = null;
}

addEventListener('hashchange', letGo);
addEventListener('keydown', event => {
  if (event.key === 'Escape') {
    letGo();
    redraw();
  }
});

/**
 * Attributes of a button by which mouse, keyboard and finger point at a part.
 * @param {Part} part
 */
export function pointer(part) {
  const enter = act(() => {
    hovered = part;
  });
  const leave = act(() => {
    hovered = isSame(hovered, part) ? null : hovered;
  });
  const keep = act(() => {
    kept = isSame(kept, part) ? null : part;
    hovered = null;
  });
  return { type: 'button', 'aria-pressed': isSame(kept, part), 'aria-describedby': isSame(pointed(), part) && 'cost' || null, onpointerenter: enter, onpointerleave: leave, onfocus: enter, onblur: leave, onclick: keep };
}

/**
 * How bad its loss would be; null for what is lost already, and without a majority, when every loss is.
 * @param {Picture} picture
 * @param {Part} part
 */
export function markOf(picture, part) {
  const loss = picture.losses.find(one => isSame(one, part));
  return loss && hasMajority(picture) ? levelOf(picture, loss) : null;
}

/**
 * A primary that is alone in sync needs no majority to go on.
 * @param {Picture} picture
 * @param {Loss} loss
 */
function costOf(picture, loss) {
  return loss.losesMajority && loss.lost.length === 0 ? t.mayStop : t.costs[levelOf(picture, loss)];
}

/** @param {Picture} picture */
function overview(picture) {
  return [
    h('h2', null, t.lossTitle),
    !hasMajority(picture) ? h('p', null, t.noOutlook) : h('ul.kinds', null, kindsOfLoss(picture).flatMap(kind => kind.costly.length === 0
      ? kind.all.length > 0 && h('li', null, sign('ok'), h('b', null, t.anyOne(kind.name)), h('span', null, t.costs.ok))
      : kind.costly.slice(0, 6).map(loss => h('li', null, sign('warn'), h('b', null, nameOf(loss)), h('span', null, costOf(picture, loss)))))),
    h('p.quiet', null, t.lossHint),
  ];
}

/** @param {Instance} instance */
function details(instance) {
  const state = instance.currentState === instance.targetState ? instance.currentState : `${instance.currentState} → ${instance.targetState}`;
  return facts('details', [
    [t.state, state],
    ...Object.entries(instance.failureDomain).map(([label, value]) => /** @type {[string, string]} */ ([label.charAt(0) + label.slice(1).toLowerCase(), value])),
    [t.version, instance.version],
    instance.lsn !== null && ['LSN', count(instance.lsn)],
    typeof instance.figures?.diskUsed === 'number' && [t.files, size(instance.figures.diskUsed)],
    ...instance.scrubs.map(({ subject, wholeAt, isDamaged }) => /** @type {[string, string]} */ (
      [t.scrubbed[subject], isDamaged ? t.scrubDamaged : wholeAt ? t.wholeAt(moment(wholeAt)) : t.notScrubbed])),
    ['iproto', instance.binaryAddress],
    instance.pgAddress !== '' && ['PostgreSQL', instance.pgAddress],
    instance.httpAddress !== '' && ['HTTP', instance.httpAddress],
    ['UUID', instance.uuid],
  ]);
}

/**
 * @param {Picture} picture
 * @param {Part} part
 */
function cost(picture, part) {
  const loss = picture.losses.find(one => isSame(one, part));
  const instance = part.label === null && instancesOf(picture).find(one => holds(part, one));
  const level = loss && levelOf(picture, loss);
  return [
    h('div.title', null, h('h2', null, loss ? t.ifLost(nameOf(part)) : nameOf(part)), kept && h('button.plain', { onclick: act(letGo) }, t.close)),
    h('div', { id: 'cost' }, loss && level
      ? [h('p.cost', { class: level }, sign(level), costOf(picture, loss)), h('ul.consequences', null, consequencesOf(picture, loss).map(line => h('li', null, line)))]
      : h('p.quiet', null, t.alreadyDown)),
    instance && details(instance),
  ];
}

/** @param {Picture} picture */
export function lossView(picture) {
  const part = pointed();
  return h('section.panel.loss', { key: 'loss', class: part && 'pointed', 'aria-label': t.lossTitle }, part ? cost(picture, part) : overview(picture));
}
