// Run by PgBoss.py. CommonJS, because only require() looks in NODE_PATH.
const assert = require('node:assert/strict');
const { randomUUID } = require('node:crypto');
const { setTimeout: pause } = require('node:timers/promises');
const { PgBoss } = require('pg-boss');

const NUMBERS = Array.from({ length: 40 }, (_, n) => n);
const STEP = process.argv[2];
const boss = new PgBoss({
  connectionString: process.env.DATABASE_URL,
  // The default schema has the user's name, and so is in the search path. pg-boss would then report drift, on PostgreSQL too.
  schema: 'boss',
  // Only after the queues are made and deleted: their DDL can deadlock with background work.
  supervise: STEP === 'check',
  schedule: STEP === 'check',
  monitorIntervalSeconds: 1,
});

async function until(what, condition) {
  const end = Date.now() + 120_000;
  while (!(await condition())) {
    assert(Date.now() < end, `not in time: ${what}`);
    await pause(200);
  }
}

async function usePolicy(policy, partition) {
  const queue = `${policy}-${partition}`;
  await boss.createQueue(queue, { policy, partition });
  const first = await boss.send(queue, { n: 1 }, { priority: 1 });
  const second = await boss.send(queue, { n: 2 });
  assert.equal(second === null, ['short', 'stately', 'exclusive'].includes(policy), queue);
  assert.deepEqual((await boss.fetch(queue)).map(job => job.id), [first]);
  await boss.complete(queue, first, { answer: 42 });
  const job = await boss.getJobById(queue, first);
  assert.deepEqual([job.state, job.output], ['completed', { answer: 42 }]);
}

async function use() {
  for (const partition of [false, true]) {
    for (const policy of ['standard', 'short', 'singleton', 'stately', 'exclusive']) {
      await usePolicy(policy, partition);
    }
  }
  await boss.deleteQueue('standard-true');
  await boss.deleteQueue('standard-false');

  await boss.createQueue('squares');
  await boss.insert('squares', NUMBERS.map(n => ({ data: { n } })));
  const seen = [];
  await boss.work('squares', { localConcurrency: 4, pollingIntervalSeconds: 0.5 }, async ([job]) => {
    seen.push(job.data.n);
    return { square: job.data.n ** 2 };
  });
  await until('all jobs are completed', async () => (await boss.findJobs('squares')).every(job => job.state === 'completed'));
  assert.deepEqual(seen.sort((a, b) => a - b), NUMBERS);

  await boss.createQueue('dead');
  await boss.createQueue('failing', { deadLetter: 'dead', retryLimit: 1 });
  const failing = await boss.send('failing', { bird: 'heron' });
  for (const state of ['retry', 'failed']) {
    await until('the job is due', async () => (await boss.fetch('failing')).length === 1);
    await boss.fail('failing', failing, new Error('expected'));
    assert.equal((await boss.getJobById('failing', failing)).state, state);
  }

  await boss.createQueue('news');
  await boss.subscribe('event', 'news');
  await boss.createQueue('yearly');
  await boss.schedule('yearly', '0 0 1 1 *');
}

async function check() {
  assert.equal((await boss.getQueues()).filter(queue => queue.partition).length, 4);
  const squares = await boss.findJobs('squares');
  assert.deepEqual(squares.map(job => job.output.square).sort((a, b) => a - b), NUMBERS.map(n => n ** 2));
  assert.deepEqual((await boss.findJobs('dead')).map(job => job.data), [{ bird: 'heron' }]);
  assert.deepEqual((await boss.getSchedules()).map(schedule => schedule.cron), ['0 0 1 1 *']);

  const word = randomUUID();
  await boss.publish('event', { word });
  assert.deepEqual((await boss.fetch('news')).map(job => job.data), [{ word }]);
  await until('maintenance has counted the jobs', async () => {
    await boss.supervise();
    return (await boss.getQueue('squares')).totalCount === NUMBERS.length;
  });
  const drift = await boss.detectSchemaDrift();
  assert(drift.ok, JSON.stringify(drift));
}

async function main() {
  // Background work reports its failures only here.
  const errors = [];
  boss.on('error', error => errors.push(error.message));
  await boss.start();
  await { use, check }[STEP]();
  assert.deepEqual(errors, []);
  await boss.stop();
}

main().catch(error => {
  console.error(error);
  process.exit(1);
});
