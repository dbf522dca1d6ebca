// Checks how the page compares counters and arranges blocked sessions, in the cases that a short visit does not meet.
import assert from 'node:assert/strict';

const at = seconds => new Date(seconds * 1000).toISOString();

/** Calls a function of one of the page's modules in the browser. A map comes back as the list of its values. */
function call(page, module, name, ...values) {
  return page.evaluate(async ([module, name, values]) => {
    const result = (await import(`./page/${module}.js`))[name](...values);
    return result instanceof Map ? [...result.values()] : result;
  }, [module, name, values]);
}

async function checkTraffic(page) {
  const one = (process, clock, buckets, failed = 0) =>
    ({ counters: { process, clock, failed, seconds: buckets[0] + buckets[1], buckets } });
  const between = (before, after, seconds = 2) => call(page, 'counters', 'trafficBetween',
    { at: at(0), bounds: [1, 3], instances: before }, { at: at(seconds), bounds: [1, 3], instances: after });
  const [before, after] = [one('a', 10, [50, 0, 0]), one('a', 12, [148, 2, 0], 4)];
  const alone = { rate: 50, failures: 2, mean: 1, p99: 2, isPartial: true };

  assert.deepEqual(await between([before], [after]), { ...alone, isPartial: false });
  assert.equal((await between([before, one('b', 500, [0, 0, 0])], [after, one('b', 504, [40, 0, 0])])).rate, 60);
  assert.deepEqual(await between([before, one('b', 1, [9, 0, 0])], [after, one('restarted', 3, [900, 0, 0])]), alone);
  assert.deepEqual(await between([before, { counters: null }], [after, one('b', 3, [900, 0, 0])]), alone);
  assert.equal((await between([before], [one('a', 11, [50, 0, 7])])).p99, 3);
  assert.equal((await between([before], [one('a', 11, [50, 0, 0])])).mean, null);
  assert.equal(await between([before], [after], 600), null);
}

async function checkWork(page) {
  const cost = (id, calls) => ({ id, user: 'u', database: 'd', calls, rows: calls, seconds: calls });
  const before = { instances: ['i1', 'i2'], warnings: [], statements: [cost('grows', 10), cost('rests', 10), cost('was reset', 10)] };
  const after = { ...before, statements: [cost('grows', 13), cost('rests', 10), cost('was reset', 1), cost('is new', 2)] };
  const between = earlier => call(page, 'counters', 'workBetween', earlier, after);

  assert.deepEqual((await between(before)).map(work => work.calls), [3, 2]);
  assert.equal(await between({ ...before, warnings: ['no answer from i2'] }), null);
  assert.equal(await between({ ...before, instances: ['i1'] }), null);
}

async function checkChains(page) {
  const chains = async waits => (await call(page, 'blocking', 'chainsOf', waits.map(([pid, ...blockedBy]) => ({ pid, blockedBy }))))
    .map(({ pid, blocked, waiters }) => [`${pid} blocks ${blocked}:`, ...waiters.map(one => '>'.repeat(one.depth) + one.session.pid)])
    .map(words => words.join(' '));

  assert.deepEqual(await chains([[1], [5, 0], [2, 1], [3, 2], [4, 1, 2], [9]]), ['1 blocks 3: >2 >>3 >4', '0 blocks 1: >5']);
  assert.deepEqual(await chains([[1], [2], [3, 1, 2]]), ['1 blocks 1: >3', '2 blocks 1:']);
  assert.deepEqual(await chains([[1, 2], [2, 1], [3, 2]]), ['2 blocks 2: >1 >3']);
}

async function checkOutlook(page) {
  const instance = (name, region) => ({
    name, failureDomain: { REGION: region, ZONE: `${region}1` }, answers: true, isUp: true, role: 'Primary', scrubs: [],
  });
  const instances = [instance('i1', 'EU'), instance('i2', 'US')];
  const replicasets = instances.map(one => ({ name: one.name, holdsRows: true, service: 'Serving', copies: 1, instances: [one] }));
  const losses = instances.flatMap(({ name, failureDomain }) => [...Object.entries(failureDomain), [null, name]]
    .map(([label, value]) => ({ label, value, lost: [name], shortened: [], losesMajority: false })));
  const picture = { voters: 1, votersUp: 1, leader: 'i1', advice: [], losses, tiers: [{ replicationFactor: 1, replicasets }] };
  const { headline, lines } = await call(page, 'verdict', 'verdictOf', picture);

  assert.equal(headline, 'Clients are served');
  assert.match(lines.at(-1), /loss of: region EU, region US\.?$/);
}

export async function checkFigures(page) {
  await checkOutlook(page);
  await checkTraffic(page);
  await checkWork(page);
  await checkChains(page);
}
