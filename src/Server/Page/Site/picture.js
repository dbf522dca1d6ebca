// The picture: a column for each failure domain, a row for each replicaset, and the instances where they cross.
/** @import { Instance, Picture, Replicaset, Tier } from './types.js' */
import { holds, instancesOf, isSame, labelsOf, valuesOf } from './cluster.js';
import { act, h, valueOf } from './dom.js';
import { lossView, markOf, pointed, pointer } from './loss.js';
import { sign } from './parts.js';
import { count, duration, size, t } from './words.js';

/** From so many instances on there is a field to find one. */
const MANY = 12;

/** @type {string | null} */
let chosenLabel = null;
let sought = '';

/**
 * The label of the columns: the chosen one, or that which the cluster is to survive, or the widest that tells instances apart.
 * @param {Picture} picture
 */
function columnLabel(picture) {
  const labels = labelsOf(picture);
  return [chosenLabel, picture.tiers[0]?.survive].find(label => label && labels.includes(label)) ?? labels.find(label => valuesOf(picture, label).length > 1) ?? labels[0] ?? '';
}

/**
 * @param {string} name
 * @param {string} value
 */
function figure(name, value) {
  return h('span.figure', { key: name }, h('span', null, name), ' ', h('span', null, value), ' ');
}

/** @param {Instance} instance */
function figures(instance) {
  const { figures: held, lag } = instance;
  if (!held) {
    // Every silent instance falls out of sync, so that says nothing of what it was.
    return instance.answers ? h('span.quiet', null, t.tellsNothing) : instance.role !== 'Behind' && figure(t.role, t.roles[instance.role]);
  }

  const share = held.memoryUsed / held.memoryLimit;
  return [
    figure(t.memory, t.of(size(held.memoryUsed), size(held.memoryLimit))),
    h('span.meter', { key: 'meter', class: share > 0.9 ? 'bad' : share > 0.75 && 'warn', '--share': Math.min(1, share).toFixed(3) }),
    figure(t.rows, count(held.rows)),
    held.diskFree !== null && figure(t.disk, t.free(size(held.diskFree))),
    lag && figure(t.lag, t.lagRows(count(lag.rows)) + (lag.seconds >= 1 ? `, ${duration(lag.seconds)}` : '')),
  ];
}

/**
 * @param {Picture} picture
 * @param {Instance} instance
 */
function card(picture, instance) {
  const part = { label: null, value: instance.name };
  const aimed = pointed();
  const mark = markOf(picture, part);
  const [kind, role] = !instance.answers ? ['down', t.doesNotAnswer] : !instance.isUp ? ['Behind', instance.targetState] : [instance.role, t.roles[instance.role]];
  const classes = [!instance.answers && 'down', aimed && holds(aimed, instance) && 'aimed'];
  return h('button.card', { ...pointer(part), key: instance.name, 'data-instance': instance.name, class: classes.filter(Boolean).join(' ') },
    h('span.top', null, h('b', null, instance.name), ' ', h('span.place', null, Object.values(instance.failureDomain).join(' · ')), ' '),
    h('span.tags', null,
      h('span.tag', { class: kind }, role), ' ',
      instance.isVoter && h('span.tag', { class: instance.name === picture.leader && 'leader' }, instance.name === picture.leader ? t.leads : t.voter), ' ',
      mark && mark !== 'ok' && h('span.tag.risk', { key: 'risk' }, t.marks[mark]), ' '),
    figures(instance),
    instance.trouble && h('span.trouble', { key: 'trouble' }, instance.trouble));
}

/**
 * @param {Picture} picture
 * @param {Tier} tier
 * @param {Replicaset} set
 */
function replicasetHead(picture, tier, set) {
  const { here, coming, leaving } = set.buckets;
  const isWhole = set.service === 'Serving' && set.copies >= tier.replicationFactor;
  const level = isWhole ? 'ok' : !set.holdsRows || set.service === 'Serving' || set.service === 'Failover' ? 'warn' : 'bad';
  return h('div.set', null,
    h('h3', null, set.name),
    h('span.service', { class: level }, sign(level), t.services[set.service]),
    h('span', null, t.copies(set.copies, Math.max(tier.replicationFactor, set.instances.length))),
    tier.bucketCount > 0 && h('span', null, t.buckets(count(here))),
    coming > 0 && h('span.moving', null, t.coming(count(coming))),
    leaving > 0 && h('span.moving', null, t.leaving(count(leaving))),
    set.name === picture.home && h('span', null, t.home));
}

/**
 * @param {Picture} picture
 * @param {Tier} tier
 * @param {string} label
 * @param {string[]} columns
 */
function tierRows(picture, tier, label, columns) {
  const about = [t.factor(tier.replicationFactor), tier.isAsync ? t.async : t.sync, tier.bucketCount === 0 && t.noBuckets, tier.replicasets.length === 0 && t.noInstances];
  const sets = tier.replicasets.filter(set => [set, ...set.instances].some(one => one.name.toLowerCase().includes(sought.trim().toLowerCase())));
  return [
    h('div.tier', { key: `tier ${tier.name}` }, h('h2', null, t.tier(tier.name)), h('span.quiet', null, about.filter(Boolean).join(' · '))),
    ...sets.map(set => h('div.row', { key: `set ${set.name}` },
      replicasetHead(picture, tier, set),
      columns.map(value => h('div.cell', { key: value, class: isSame(pointed(), { label, value }) && 'aimed' },
        set.instances.filter(one => (one.failureDomain[label] ?? '') === value).map(one => card(picture, one)))))),
  ];
}

/**
 * @param {Picture} picture
 * @param {string} label
 * @param {string} value
 */
function domainHead(picture, label, value) {
  if (value === '') {
    return h('div.domain.quiet', null, t.noDomain);
  }

  const part = { label, value };
  const inside = instancesOf(picture).filter(instance => holds(part, instance));
  const mark = markOf(picture, part);
  const isDown = inside.every(instance => !instance.answers);

  // red is for what has happened, not for what could
  const level = isDown ? 'bad' : mark && (mark === 'ok' ? 'ok' : 'warn');
  return h('button.domain', { ...pointer(part), key: value, 'data-domain': value, class: isDown ? 'down' : isSame(pointed(), part) && 'aimed' },
    h('span', null, h('span.label', null, label.toLowerCase()), ' ', h('b', null, value)), ' ',
    h('span.fate', { class: level }, level && sign(level), isDown ? t.doesNotAnswer : mark ? t.marks[mark] : t.answers));
}

/**
 * @param {Picture} picture
 * @param {string} label
 */
function controls(picture, label) {
  const labels = labelsOf(picture);
  const seek = act(event => {
    sought = valueOf(event);
  });

  /** @param {string} one */
  const choose = one => act(() => {
    chosenLabel = one;
  });
  return h('div.controls', null,
    h('span.live', null, t.seenBy(picture.seenBy)),
    (sought !== '' || instancesOf(picture).length > MANY) && h('input', { type: 'search', 'aria-label': t.filter, placeholder: t.filter, value: sought, oninput: seek }),
    labels.length > 1 && h('div.choice', { role: 'group', 'aria-label': t.groupBy },
      labels.map(one => h('button', { 'aria-pressed': one === label, onclick: choose(one) }, one.toLowerCase()))));
}

/** @param {Picture} picture */
export function pictureView(picture) {
  const label = columnLabel(picture);
  const columns = valuesOf(picture, label);
  return h('div.picture', { key: 'picture' },
    h('div.panel.map', null,
      controls(picture, label),
      h('div.scroll', { key: 'grid' }, h('div.grid', { '--columns': columns.length, class: label === '' && 'flat' },
        label !== '' && h('div.row.domains', { key: 'domains' }, h('div.corner'), columns.map(value => domainHead(picture, label, value))),
        picture.tiers.map(tier => tierRows(picture, tier, label, columns))))),
    lossView(picture));
}
