import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { count, eq, sql, sum, TransactionRollbackError } from 'drizzle-orm';
import { drizzle } from 'drizzle-orm/node-postgres';
import { migrate } from 'drizzle-orm/node-postgres/migrator';
import { run } from '../run.js';
import * as schema from './schema.js';

const { authors, books } = schema;
const kit = (...words) => run('drizzle-kit/bin.cjs', ...words);
const db = drizzle(process.env.DATABASE_URL, { schema });

process.env.FIRST_MODEL = '1';
kit('generate');
await migrate(db, { migrationsFolder: 'migrations' });
assert.deepEqual(await db.insert(authors).values([{ name: 'Ann' }, { name: 'Bob' }]).returning({ id: authors.id }), [{ id: 1 }, { id: 2 }]);
await db.execute(sql`insert into books (author_id, title, price) values (1, 'Rivers', 10.5)`);
delete process.env.FIRST_MODEL;
kit('generate');
kit('migrate');
assert.equal((await db.execute('select * from drizzle.__drizzle_migrations')).rowCount, 2);
assert.match(kit('push', '--verbose'), /No changes detected/);

await db.insert(books).values([{ authorId: 1, title: 'Lakes', state: 'printed', facts: { pages: 120 } }, { authorId: 2, title: 'Hills', price: '5' }]);
assert.deepEqual(
  await db.query.authors.findMany({ columns: { name: true }, with: { books: { columns: { title: true, state: true, facts: true }, orderBy: books.state } }, orderBy: authors.id, limit: 1 }),
  [{ name: 'Ann', books: [{ title: 'Rivers', state: 'draft', facts: null }, { title: 'Lakes', state: 'printed', facts: { pages: 120 } }] }]);
assert.deepEqual(await db.update(books).set({ price: sql`${books.price} + 1` }).where(eq(books.authorId, 2)).returning({ price: books.price }), [{ price: '6.00' }]);
await assert.rejects(db.insert(books).values({ authorId: 99, title: 'Nobody' }), (error) => error.cause.code === '23503');
await assert.rejects(db.transaction(async (transaction) => {
  await transaction.delete(authors).where(eq(authors.name, 'Ann'));
  assert.equal(await transaction.$count(books), 1);
  transaction.rollback();
}), TransactionRollbackError);
assert.deepEqual(
  await db.select({ name: authors.name, books: count(books.id), total: sum(books.price) }).from(authors).leftJoin(books, eq(books.authorId, authors.id)).groupBy(authors.id).orderBy(authors.name),
  [{ name: 'Ann', books: 2, total: '10.50' }, { name: 'Bob', books: 1, total: '6.00' }]);

process.env.OUT = './pulled';
kit('pull');
const pulled = readFileSync('pulled/schema.ts', 'utf8');
for (const part of [
  `pgEnum("state", ['draft', 'printed', 'sold'])`,
  'integer().primaryKey().generatedAlwaysAsIdentity({ name: "authors_id_seq", startWith: 1, increment: 1, minValue: 1, maxValue: 2147483647',
  'id: serial().primaryKey()',
  'title: varchar({ length: 200 }).notNull()',
  `state: state().default('draft').notNull()`,
  'foreignColumns: [authors.id]',
  '.onDelete("cascade")',
  'uniqueIndex("books_by_isbn").using("btree", table.isbn.asc().nullsLast().op("text_ops"))',
  'unique("authors_name_unique").on(table.name)',
  'check("price_is_positive"',
]) {
  assert.ok(pulled.includes(part), `${part} is not in\n${pulled}`);
}

await db.$client.end();
console.log('done');
