// Questions to a picture.
/** @import { Instance, Level, Loss, Part, Picture } from './types.js' */
import { list, t } from './words.js';

/** @param {Picture} picture */
export function replicasetsOf(picture) {
  return picture.tiers.flatMap(tier => tier.replicasets.map(set => ({ ...set, tier })));
}

/** @param {Picture} picture */
export function instancesOf(picture) {
  return picture.tiers.flatMap(tier => tier.replicasets.flatMap(set => set.instances));
}

/** @param {Picture} picture */
export function hasMajority(picture) {
  return picture.votersUp > picture.voters / 2;
}

/**
 * @param {Part} part
 * @param {Instance} instance
 */
export function holds(part, instance) {
  return part.value === (part.label === null ? instance.name : instance.failureDomain[part.label]);
}

/**
 * @param {Part | null} one
 * @param {Part} other
 */
export function isSame(one, other) {
  return one?.label === other.label && one.value === other.value;
}

/** @param {Part} part */
export function nameOf(part) {
  return part.label === null ? part.value : `${part.label.toLowerCase()} ${part.value}`;
}

/**
 * The values that a label has in the cluster, in order.
 * @param {Picture} picture
 * @param {string} label
 */
export function valuesOf(picture, label) {
  const values = new Set(instancesOf(picture).map(instance => instance.failureDomain[label] ?? ''));
  return [...values].sort((one, other) => one.localeCompare(other, 'en', { numeric: true }));
}

/**
 * Labels of failure domains, the widest first.
 * @param {Picture} picture
 */
export function labelsOf(picture) {
  const labels = new Set(instancesOf(picture).flatMap(instance => Object.keys(instance.failureDomain)));
  return [...labels].sort((one, other) => valuesOf(picture, one).length - valuesOf(picture, other).length);
}

/**
 * Replicasets with rows, and who of each would be left in sync. Those that the loss does not touch are left out.
 * @param {Picture} picture
 * @param {Loss} loss
 */
function touchedBy(picture, loss) {
  /** @param {Instance} instance */
  const isInSync = instance => instance.isUp && (instance.role === 'Primary' || instance.role === 'InSync');
  return picture.tiers.flatMap(tier => tier.replicasets
    .filter(set => set.holdsRows && !loss.lost.includes(set.name) && set.instances.some(one => isInSync(one) && holds(loss, one)))
    .map(set => ({ set, tier, left: set.instances.filter(one => isInSync(one) && !holds(loss, one)) })));
}

/**
 * True when a loss takes the last copy of some rows, or the majority of the voters.
 * @param {Loss} loss
 */
export const isFatal = loss => loss.lost.length > 0 || loss.losesMajority;

/**
 * @param {Picture} picture
 * @param {Loss} loss
 * @returns {Level}
 */
export function levelOf(picture, loss) {
  if (isFatal(loss)) {
    return 'bad';
  }

  const refuses = picture.tiers.some(tier => tier.minInSync > 1) && touchedBy(picture, loss).some(({ tier, left }) => left.length < tier.minInSync);
  return refuses || loss.shortened.length > 0 ? 'warn' : 'ok';
}

/**
 * What would follow from a loss, the worst first.
 * @param {Picture} picture
 * @param {Loss} loss
 */
export function consequencesOf(picture, loss) {
  const touched = touchedBy(picture, loss);
  const gone = instancesOf(picture).filter(instance => instance.answers && holds(loss, instance));
  const refusing = touched.filter(({ tier, left }) => left.length < tier.minInSync).map(({ set }) => set.name);
  const single = touched.filter(({ left }) => left.length === 1).map(({ set }) => set.name);
  const failovers = loss.losesMajority ? [] : touched.filter(({ set }) => gone.some(instance => instance.name === set.primary));
  const votes = gone.filter(instance => instance.isVoter).length;
  return [
    loss.lost.length > 0 && t.lastCopy(list(loss.lost)),
    loss.losesMajority && (hasMajority(picture) ? t.losesMajority : t.noOutlook),
    loss.shortened.length > 0 && t.shortened(list(loss.shortened)),
    refusing.length > 0 && t.refuses(list(refusing)),
    ...failovers.slice(0, 5).map(({ set, left }) => t.takesOver(set.name, left.map(one => one.name).join(t.or))),
    failovers.some(({ set }) => set.name === picture.home) && t.reconnect,
    single.length > 0 && t.lastOne(list(single)),
    !loss.losesMajority && gone.some(instance => instance.name === picture.leader) && t.newLeader,
    votes > 0 && t.votersLeft(picture.votersUp - votes, picture.voters),
  ].filter(line => line !== false);
}

/**
 * Losses by kind: each label that tells instances apart, then instances.
 * @param {Picture} picture
 */
export function kindsOfLoss(picture) {
  return [...labelsOf(picture).filter(label => valuesOf(picture, label).length > 1), null].map(label => {
    const all = picture.losses.filter(loss => loss.label === label);
    return { name: label?.toLowerCase() ?? t.anyInstance, all, costly: all.filter(loss => levelOf(picture, loss) !== 'ok') };
  });
}
