import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { PrismaPg } from '@prisma/adapter-pg';
import { run } from '../run.js';

// No telemetry and no update check. Prisma downloads its native engines unless paths name them; none is run.
process.env.CHECKPOINT_DISABLE = '1';
process.env.PRISMA_SCHEMA_ENGINE_BINARY = process.env.PRISMA_QUERY_ENGINE_LIBRARY = '/bin/false';

const [first, second] = [readFileSync('first.prisma', 'utf8'), readFileSync('second.prisma', 'utf8')];
const generator = 'generator client {\n provider = "prisma-client-js"\n output = "client"\n}\n';

function prisma(models, ...words) {
  writeFileSync('schema.prisma', `datasource db {\n provider = "postgresql"\n url = env("DATABASE_URL")\n}\n${models}`);
  return run('prisma6/build/index.js', ...words, '--config', 'schema.config.js');
}

assert.match(prisma(first, 'migrate', 'dev', '--name', 'library', '--skip-generate'), /now in sync/);
assert.match(prisma(second, 'migrate', 'dev', '--name', 'tags', '--skip-generate'), /now in sync/);
assert.equal(readdirSync('migrations').filter((name) => /_(library|tags)$/.test(name)).length, 2);

const third = second.replace('label String @id', 'label String @id\n color String?');
assert.match(prisma(third, 'db', 'push', '--skip-generate'), /now in sync/);
assert.match(prisma(third, 'db', 'push', '--skip-generate'), /already in sync/);

const lines = (text) => text.split('\n').map((line) => line.trim().replace(/\s+/g, ' ').replace(' @relation("BookToTag")', '')).filter(Boolean).sort();
const pulled = prisma('', 'db', 'pull', '--print');
assert.deepEqual(
  lines(pulled.slice(pulled.indexOf('model '))).map((line) => line.toLowerCase().replace(/^(book|tag) (\w+\[\])/, '$1s $2')).sort(),
  lines(third).map((line) => line.toLowerCase()).sort());

writeFileSync('schema.prisma', `datasource db {\n provider = "postgresql"\n}\n${generator}${third}`);
run('prisma/build/index.js', 'generate', '--no-hints');
const { PrismaClient } = await import('./client/index.js');
const db = new PrismaClient({ adapter: new PrismaPg({ connectionString: process.env.DATABASE_URL }) });

await db.author.create({ data: { name: 'Ann', books: { create: [{ title: 'Rivers', price: 10.5, facts: { pages: 120 }, tags: { create: { label: 'water' } } }, { title: 'Lakes', state: 'sold' }] } } });
assert.equal((await db.author.upsert({ where: { name: 'Bob' }, update: {}, create: { name: 'Bob', books: { create: { title: 'Hills', price: 5 } } } })).id, 2);
assert.deepEqual(
  await db.author.findMany({
    where: { books: { some: { facts: { path: ['pages'], gt: 100 } } } },
    select: { name: true, _count: true, books: { select: { title: true, tags: true }, orderBy: { state: 'asc' } } },
  }),
  [{ name: 'Ann', _count: { books: 2 }, books: [{ title: 'Rivers', tags: [{ label: 'water', color: null }] }, { title: 'Lakes', tags: [] }] }]);
assert.deepEqual(await db.book.updateMany({ where: { author: { name: { equals: 'bob', mode: 'insensitive' } } }, data: { price: { increment: 1 }, state: 'lost' } }), { count: 1 });
await assert.rejects(db.author.create({ data: { name: 'Ann' } }), { code: 'P2002' });
await assert.rejects(db.book.create({ data: { title: 'Nobody', authorId: 99 } }), { code: 'P2003' });
await assert.rejects(db.$transaction(async (transaction) => {
  await transaction.author.delete({ where: { name: 'Ann' } });
  assert.equal(await transaction.book.count(), 1);
  throw new Error('changed my mind');
}, { maxWait: 60_000, timeout: 60_000 }), /changed my mind/);
const totals = await db.book.groupBy({ by: 'authorId', _sum: { price: true }, orderBy: { authorId: 'asc' } });
assert.deepEqual(totals.map((total) => total._sum.price.toNumber()), [10.5, 6]);
await db.$disconnect();
console.log('done');
