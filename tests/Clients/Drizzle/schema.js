import { relations, sql } from 'drizzle-orm';
import { check, index, integer, jsonb, numeric, pgEnum, pgTable, serial, text, timestamp, uniqueIndex, varchar } from 'drizzle-orm/pg-core';

// The model of the first migration, or that of the second.
const second = !process.env.FIRST_MODEL;

export const state = pgEnum('state', second ? ['draft', 'printed', 'sold'] : ['draft', 'sold']);

export const authors = pgTable('authors', {
  id: integer().primaryKey().generatedAlwaysAsIdentity(),
  name: varchar({ length: 80 }).notNull().unique(),
  created: timestamp({ withTimezone: true }).notNull().defaultNow(),
});

export const books = pgTable('books', {
  id: serial().primaryKey(),
  authorId: integer('author_id').notNull().references(() => authors.id, { onDelete: 'cascade' }),
  title: varchar({ length: second ? 200 : 100 }).notNull(),
  price: numeric({ precision: 8, scale: 2 }).notNull().default('0'),
  state: state().notNull().default('draft'),
  ...(second && { isbn: text(), facts: jsonb() }),
}, (table) => [
  index('books_by_author').on(table.authorId),
  check('price_is_positive', sql`${table.price} >= 0`),
  ...(second ? [uniqueIndex('books_by_isbn').on(table.isbn)] : []),
]);

export const ofAuthors = relations(authors, ({ many }) => ({ books: many(books) }));
export const ofBooks = relations(books, ({ one }) => ({ author: one(authors, { fields: [books.authorId], references: [authors.id] }) }));
