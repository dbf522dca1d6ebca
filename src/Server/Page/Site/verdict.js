// What the picture means, in a headline and a few lines: what has happened, whether clients are served, what to do.
/** @import { Level, Picture, Replicaset } from './types.js' */
/** @import { Leaf } from './dom.js' */
import { hasMajority, holds, instancesOf, isFatal, kindsOfLoss, labelsOf, nameOf, replicasetsOf, valuesOf } from './cluster.js';
import { h } from './dom.js';
import { command, facts, quoted, sign } from './parts.js';
import { list, moment, t } from './words.js';

/** @typedef {{ level: Level, headline: string, lines: Leaf[], isOld?: boolean }} Verdict */

/**
 * Who does not answer: whole failure domains by their names, the widest first, then single instances.
 * @param {Picture} picture
 */
function silentParts(picture) {
  const all = instancesOf(picture);
  let silent = all.filter(instance => !instance.answers);
  const names = [];
  for (const part of labelsOf(picture).flatMap(label => valuesOf(picture, label).map(value => ({ label, value })))) {
    const inside = silent.filter(instance => holds(part, instance));
    if (inside.length > 0 && inside.length === all.filter(instance => holds(part, instance)).length) {
      names.push(inside.length === 1 ? `${nameOf(part)} (${inside[0]?.name})` : nameOf(part));
      silent = silent.filter(instance => !inside.includes(instance));
    }
  }

  const [first, ...others] = names;
  return [...first ? [first.charAt(0).toUpperCase() + first.slice(1)] : [], ...others, ...silent.map(instance => instance.name)];
}

/**
 * @param {Picture} picture
 * @returns {[Level, string]}
 */
function serviceOf(picture) {
  const sets = replicasetsOf(picture).filter(set => set.holdsRows);
  const dead = sets.filter(set => set.service === 'Lost' || set.service === 'Stopped' || set.service === 'Starting');
  return dead.some(set => set.name === picture.home) ? ['bad', t.notServed]
    : dead.length > 0 ? ['bad', t.partlyServed]
    : sets.some(set => set.service === 'ReadOnly') ? ['bad', t.writesRefused]
    : sets.some(set => set.service === 'Failover') ? ['warn', t.takingOver]
    : ['ok', t.served];
}

/** @param {Picture} picture */
function replicasetLines(picture) {
  const sets = replicasetsOf(picture).filter(set => set.holdsRows);

  /**
   * @param {Replicaset['service']} service
   * @param {(names: string) => string} say
   */
  function line(service, say) {
    const names = sets.filter(set => set.service === service).map(set => set.name);
    return names.length > 0 && say(list(names));
  }

  const thin = sets.filter(set => set.service === 'Serving' && set.copies < set.tier.replicationFactor);
  return [
    ...sets.filter(set => set.service === 'Lost').slice(0, 5)
      .map(set => t.setLost(set.name, list(set.instances.filter(one => one.role === 'Primary' || one.role === 'InSync').map(one => one.name)) || t.nobody)),
    line('Stopped', t.setStopped),
    line('ReadOnly', t.setReadOnly),
    line('Failover', t.setFailover),
    ...[...Map.groupBy(thin, set => `${set.copies} ${set.tier.replicationFactor}`).values()]
      .map(alike => t.setThin(list(alike.map(set => set.name)), alike[0]?.copies ?? 0, alike[0]?.tier.replicationFactor ?? 0)),
  ];
}

/** @param {Picture} picture */
function outlook(picture) {
  const kinds = kindsOfLoss(picture);
  const fatal = kinds.flatMap(kind => kind.costly).filter(isFatal);

  // a region, its zone and its instance may be the same machine
  const alike = Map.groupBy(fatal, loss => instancesOf(picture).filter(one => holds(loss, one)).map(one => one.name).join('\n'));
  const distinct = [...alike.values()].flatMap(losses => losses.slice(0, 1));
  const safe = kinds.filter(kind => kind.all.length > 0 && kind.costly.length === 0).map(kind => kind.name);
  return [safe.length > 0 && t.survivesAny(safe.join(t.or)), fatal.length > 0 && t.nextLoss(list(distinct.map(nameOf)))];
}

/**
 * @param {Picture} picture
 * @returns {Verdict}
 */
export function verdictOf(picture) {
  const all = instancesOf(picture);
  const isQuorate = hasMajority(picture);
  const [level, service] = serviceOf(picture);
  const silent = silentParts(picture);
  const offline = all.filter(one => one.answers && !one.isUp).map(one => one.name);
  const full = all.filter(one => one.figures && one.figures.memoryUsed > 0.9 * one.figures.memoryLimit).map(one => one.name);
  const damaged = all.filter(one => one.scrubs.some(scrub => scrub.isDamaged)).map(one => one.name);
  const troubles = [
    !isQuorate && t.noMajority(picture.seenBy, picture.votersUp, picture.voters),
    ...replicasetLines(picture),
    isQuorate && picture.leader === null && t.electing,
    offline.length > 0 && `${t.offline(list(offline))}.`,
    full.length > 0 && t.nearlyFull(list(full)),
    damaged.length > 0 && t.foundDamage(list(damaged)),
    ...all.filter(one => one.trouble).slice(0, 3).map(one => `${one.name}: ${one.trouble}`),
    ...picture.advice.slice(0, 3),
  ].filter(line => line !== false);
  const own = all.find(one => one.name === picture.seenBy)?.binaryAddress ?? '';
  const help = isQuorate && level !== 'bad' ? outlook(picture) : [
    !isQuorate && silent.length > 0 && t.maybeCutOff(picture.seenBy),
    (!isQuorate || replicasetsOf(picture).some(set => set.holdsRows && set.service === 'Lost'))
      && h('div', null, t.lastResort, command(`picodata recover --plan --peer ${quoted(own)}`)),
  ];
  if (level === 'ok' && silent.length === 0 && troubles.length === 0) {
    const isFragile = picture.losses.some(loss => loss.label === null && isFatal(loss));
    return { level, headline: isFragile ? t.served : t.allWell, lines: help };
  }

  const sentences = [silent.length > 0 && t.silent(list(silent), silent.length > 1), !isQuorate && t.majorityGone, service];
  return { level: level === 'bad' || !isQuorate ? 'bad' : 'warn', headline: sentences.filter(Boolean).join('. '), lines: [...troubles, ...help] };
}

/**
 * The instance that serves the page is gone, so nothing is known but where else to look.
 * @param {Picture} picture The last one.
 * @returns {Verdict}
 */
export function staleVerdict(picture) {
  const others = instancesOf(picture).filter(one => one.name !== picture.seenBy && one.answers && /^[\w.:[\]-]+$/.test(one.httpAddress) && !/^(0\.0\.0\.0|\[::]):/.test(one.httpAddress));
  const links = others.slice(0, 8).map(one => h('a', { href: `${location.protocol}//${one.httpAddress}/` }, one.name));
  return { level: 'bad', headline: t.stale(picture.seenBy), lines: [t.staleSince(moment(picture.at)), links.length > 0 && h('div.links', null, t.otherPages, links)], isOld: true };
}

/**
 * @param {Verdict} verdict
 * @param {Picture} picture
 * @param {boolean} isWhole False: the headline alone, above another section.
 */
export function verdictView(verdict, picture, isWhole) {
  const all = instancesOf(picture);
  return h('div.verdict', { key: 'verdict', class: `${verdict.level} ${isWhole ? '' : 'short'}` },
    sign(verdict.level),
    h('div.says', null,
      h('p.headline', { role: 'status' }, verdict.headline),
      (isWhole || verdict.isOld) && h('ul', null, verdict.lines.filter(Boolean).map(line => h('li', null, line)))),
    isWhole && !verdict.isOld && facts('totals', [
      [t.instances, t.of(all.filter(one => one.isUp).length, all.length)],
      [t.voters, t.of(picture.votersUp, picture.voters)],
      [t.leader, picture.leader ?? t.nobody],
    ]));
}
