import assert from 'node:assert/strict';
import { DataSource, OptimisticLockVersionMismatchError } from 'typeorm';
import { entities } from './entities.js';

const migrations = [];
const open = (second) => new DataSource({ type: 'postgres', url: process.env.DATABASE_URL, entities: entities(second), migrations }).initialize();
const changes = (source) => source.driver.createSchemaBuilder().log();

// What migration:generate and migration:run do. Afterwards the database must not differ from the model.
async function migrate(name, second) {
  const before = await open(second);
  const { upQueries, downQueries } = await changes(before);
  await before.destroy();
  const runAll = async (runner, queries) => {
    for (const { query, parameters } of queries) {
      await runner.query(query, parameters);
    }
  };
  migrations.push(class {
    name = name;
    up = (runner) => runAll(runner, upQueries);
    down = (runner) => runAll(runner, downQueries.toReversed());
  });
  const source = await open(second);
  assert.deepEqual((await source.runMigrations()).map((migration) => migration.name), [name]);
  assert.deepEqual((await changes(source)).upQueries, []);
  return source;
}

let source = await migrate('Library1700000000001', false);
const ann = await source.manager.save('author', { name: 'Ann', books: [{ title: 'Rivers', price: 10.5, state: 'draft', tags: [{ label: 'water' }] }, { title: 'Lakes', state: 'sold' }] });
assert.match(ann.id, /^[0-9a-f-]{36}$/);
await source.manager.save('author', { name: 'Bob', books: [{ title: 'Hills', price: 5, state: 'draft' }] });
await source.destroy();

source = await migrate('Isbn1700000000002', true);
const [authors, books] = [source.getRepository('author'), source.getRepository('book')];
const [page, total] = await authors.findAndCount({ relations: { books: { tags: true } }, order: { name: 'ASC' }, take: 1 });
assert.equal(total, 2);
assert.deepEqual(page[0].books.map((book) => [book.title, book.state, book.facts, book.tags.map((tag) => tag.label)]).sort(), [['Lakes', 'sold', {}, []], ['Rivers', 'draft', {}, ['water']]]);
assert.deepEqual(
  await books.createQueryBuilder('b').innerJoin('b.author', 'a').select('a.name', 'name').addSelect('sum(b.price)', 'total').groupBy('a.name').orderBy('name').getRawMany(),
  [{ name: 'Ann', total: '10.50' }, { name: 'Bob', total: '5.00' }]);
assert.equal((await books.update({ title: 'Hills' }, { price: 6 })).affected, 1);
await assert.rejects(books.findOne({ where: { title: 'Hills' }, lock: { mode: 'optimistic', version: 1 } }), OptimisticLockVersionMismatchError);
await assert.rejects(source.transaction(async (manager) => {
  await manager.delete('author', ann.id);
  assert.equal(await manager.count('book'), 1);
  throw new Error('changed my mind');
}), /changed my mind/);
assert.equal(await books.sum('price'), 16.5);

const runner = source.createQueryRunner();
const table = await runner.getTable('book');
assert.deepEqual(table.foreignKeys.map((key) => [key.columnNames, key.referencedTableName, key.onDelete]), [[['authorId'], 'author', 'CASCADE']]);
assert.deepEqual(table.indices.map((index) => [index.columnNames, index.isUnique, index.where]), [[['isbn'], true, '(isbn IS NOT NULL)']]);
assert.deepEqual(table.findColumnByName('state').enum, ['draft', 'sold', 'lost']);
await source.undoLastMigration();
assert.equal(await runner.hasColumn('book', 'isbn'), false);
await source.dropDatabase();
assert.equal(await runner.hasTable('book'), false);
await runner.release();
await source.destroy();
console.log('done');
