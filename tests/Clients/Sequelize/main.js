import assert from 'node:assert/strict';
import { DataTypes, ForeignKeyConstraintError, Op, OptimisticLockError, Sequelize } from 'sequelize';
import { run } from '../run.js';

const cli = (command) => run('sequelize-cli/lib/sequelize', command, '--url', process.env.DATABASE_URL);
const sequelize = new Sequelize(process.env.DATABASE_URL, { logging: false, define: { timestamps: false } });
const schema = sequelize.getQueryInterface();
const Author = sequelize.define('author', { name: { type: DataTypes.STRING(80), allowNull: false } });
const Book = sequelize.define('book', {
  title: { type: DataTypes.STRING(200), allowNull: false },
  price: { type: DataTypes.DECIMAL(8, 2), allowNull: false, defaultValue: 0 },
  state: { type: DataTypes.ENUM('draft', 'sold'), allowNull: false, defaultValue: 'draft' },
  facts: DataTypes.JSONB,
}, { version: true });
Author.hasMany(Book, { foreignKey: { allowNull: false }, onDelete: 'CASCADE' });
Book.belongsTo(Author);

assert.match(cli('db:migrate'), /2-versions: migrated/);
const columns = await schema.describeTable('books');
assert.deepEqual(Object.keys(columns).sort(), ['authorId', 'facts', 'id', 'price', 'state', 'title', 'version']);
assert.equal(columns.id.primaryKey, true);
assert.equal(columns.title.type, 'CHARACTER VARYING(200)');
assert.equal(columns.price.comment, 'With tax');
assert.deepEqual([columns.state.special, columns.state.defaultValue], [['draft', 'sold'], 'draft']);
assert.deepEqual(
  (await schema.showIndex('books')).map((index) => [index.name, index.unique, index.fields.map((field) => field.attribute)]),
  [['books_author_id_title', true, ['authorId', 'title']], ['books_pkey', true, ['id']]]);
assert.deepEqual(
  (await schema.getForeignKeyReferencesForTable('books')).map((key) => [key.columnName, key.referencedTableName, key.referencedColumnName]),
  [['authorId', 'authors', 'id']]);

const ann = await Author.create({ name: 'Ann', books: [{ title: 'Rivers', price: 10.5, facts: { pages: 120 } }, { title: 'Lakes', state: 'sold' }] }, { include: Book });
const [bob, isNew] = await Author.findOrCreate({ where: { name: 'Bob' } });
assert.deepEqual([ann.id, bob.id, isNew], [1, 2, true]);
await bob.createBook({ title: 'Hills', price: 5 });
const found = await Author.findAndCountAll({ include: { model: Book, where: { 'facts.pages': { [Op.gt]: 100 } } }, limit: 5, distinct: true });
assert.deepEqual([found.count, found.rows.map((author) => [author.name, author.books.map((book) => book.price)])], [1, [['Ann', ['10.50']]]]);
assert.deepEqual(await Book.update({ price: 7 }, { where: { state: 'draft' } }), [2]);
await assert.rejects(Book.create({ title: 'Nobody', authorId: 99 }), ForeignKeyConstraintError);

const [mine, theirs] = [await Book.findOne({ where: { title: 'Hills' } }), await Book.findOne({ where: { title: 'Hills' } })];
await theirs.update({ price: 8 });
await assert.rejects(mine.update({ price: 9 }), OptimisticLockError);
await assert.rejects(sequelize.transaction(async (transaction) => {
  await ann.destroy({ transaction });
  assert.equal(await Book.count({ transaction }), 1);
  throw new Error('changed my mind');
}), /changed my mind/);
assert.equal(await Book.sum('price'), 15);

// Without migrations: the tables are compared with the models and altered.
const Tag = sequelize.define('tag', { label: DataTypes.TEXT });
Book.belongsToMany(Tag, { through: 'book_tags' });
await sequelize.sync({ alter: true });
await theirs.createTag({ label: 'walks' });
assert.deepEqual((await Book.findAll({ include: { model: Tag, required: true } })).map((book) => [book.title, book.tags[0].label]), [['Hills', 'walks']]);

assert.match(cli('db:migrate:undo'), /2-versions: reverted/);
assert.deepEqual(Object.keys(await schema.describeTable('books')).sort(), ['authorId', 'id', 'name', 'price', 'state']);
await schema.dropAllTables();
assert.deepEqual(await schema.showAllTables(), []);
await sequelize.close();
console.log('done');
