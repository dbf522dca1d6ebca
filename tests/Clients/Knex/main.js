import assert from 'node:assert/strict';
import connect from 'knex';

const knex = connect({ client: 'pg', connection: process.env.DATABASE_URL });

await knex.migrate.up();
const [ann, bob] = await knex('authors').insert([{ name: 'Ann' }, { name: 'Bob' }], ['id']);
assert.deepEqual([ann, bob], [{ id: 1 }, { id: 2 }]);
await knex('books').insert([
  { author_id: ann.id, title: 'Rivers', price: 10.5, details: { pages: 120 } },
  { author_id: ann.id, title: 'Lakes', price: 20, state: 'sold' },
  { author_id: bob.id, title: 'Hills', price: 5 },
]);
assert.deepEqual(await knex.migrate.latest(), [2, ['2_isbn.js']]);

assert.deepEqual(
  await knex('authors').join('books', 'books.author_id', 'authors.id').select('name').count().sum({ total: 'price' }).groupBy('name').orderBy('name'),
  [{ name: 'Ann', count: '2', total: '30.50' }, { name: 'Bob', count: '1', total: '5.00' }]);
assert.deepEqual(await knex('books').whereJsonPath('facts', '$.pages', '>', 100).pluck('title'), ['Rivers']);
assert.equal(await knex('books').where({ state: 'draft' }).increment('price', 1), 2);
assert.deepEqual(await knex('authors').insert({ name: 'Ann' }).onConflict('name').merge().returning('id'), [ann]);
await assert.rejects(knex('books').insert({ author_id: 99, title: 'Nobody' }), { code: '23503', constraint: 'books_author_id_foreign' });
await assert.rejects(knex('books').update({ isbn: '1' }), { code: '23505', constraint: 'books_isbn_unique' });

await assert.rejects(knex.transaction(async (transaction) => {
  await transaction('books').del();
  throw new Error('changed my mind');
}), /changed my mind/);
await knex.transaction(async (transaction) => {
  await transaction('books').where({ title: 'Hills' }).forUpdate().first();
  await assert.rejects(transaction.transaction((inner) => inner('books').update({ price: -1 })), { code: '23514' });
  await transaction('authors').where(bob).del();
});
assert.deepEqual(await knex('books').select('title', 'price').orderBy('id'), [{ title: 'Rivers', price: '11.50' }, { title: 'Lakes', price: '20.00' }]);

const columns = await knex('books').columnInfo();
assert.deepEqual(columns.title, { type: 'character varying', maxLength: 200, nullable: false, defaultValue: null });
assert.deepEqual(columns.state, { type: 'USER-DEFINED', maxLength: null, nullable: false, defaultValue: "'draft'::book_state" });
assert.equal(columns.id.defaultValue, "nextval('books_id_seq'::regclass)");

await knex.migrate.down();
assert.equal(await knex.schema.hasColumn('books', 'isbn'), false);
await knex.migrate.rollback(undefined, true);
assert.equal(await knex.schema.hasTable('books'), false);
await knex.destroy();
console.log('done');
