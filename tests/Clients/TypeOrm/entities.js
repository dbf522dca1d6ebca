import { EntitySchema } from 'typeorm';

/** The model of the first migration, or that of the second. */
export function entities(second) {
  const author = new EntitySchema({
    name: 'author',
    columns: {
      id: { type: 'uuid', primary: true, generated: 'uuid' },
      name: { type: 'varchar', length: 80, unique: true, comment: 'As on the cover' },
      created: { type: 'timestamptz', createDate: true },
    },
    relations: { books: { type: 'one-to-many', target: 'book', inverseSide: 'author', cascade: true } },
  });
  const book = new EntitySchema({
    name: 'book',
    columns: {
      id: { type: 'int', primary: true, generated: true },
      title: { type: 'varchar', length: 100 },
      price: { type: 'numeric', precision: 8, scale: 2, default: 0 },
      state: { type: 'enum', enum: second ? ['draft', 'sold', 'lost'] : ['draft', 'sold'] },
      version: { type: 'int', version: true },
      ...(second && { facts: { type: 'jsonb', default: {} }, isbn: { type: 'text', nullable: true } }),
    },
    relations: {
      author: { type: 'many-to-one', target: 'author', inverseSide: 'books', nullable: false, onDelete: 'CASCADE' },
      tags: { type: 'many-to-many', target: 'tag', joinTable: true, cascade: true },
    },
    checks: [{ expression: 'price >= 0' }],
    indices: second ? [{ columns: ['isbn'], unique: true, where: 'isbn IS NOT NULL' }] : [],
  });
  const tag = new EntitySchema({ name: 'tag', columns: { id: { type: 'int', primary: true, generated: true }, label: { type: 'text' } } });
  return [author, book, tag];
}
