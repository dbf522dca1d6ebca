export async function up(knex) {
  await knex.schema.createTable('authors', (table) => {
    table.increments();
    table.string('name', 80).notNullable().unique();
    table.timestamps(true, true);
  });
  await knex.schema.createTable('books', (table) => {
    table.increments();
    table.integer('author_id').notNullable().references('authors.id').onDelete('CASCADE').index();
    table.string('title', 100).notNullable().comment('As on the cover');
    table.decimal('price', 8, 2).notNullable().defaultTo(0).checkBetween([0, 1000]);
    table.enu('state', ['draft', 'sold'], { useNative: true, enumName: 'book_state' }).notNullable().defaultTo('draft');
    table.jsonb('details');
  });
}

export async function down(knex) {
  await knex.schema.dropTable('books').dropTable('authors').raw('drop type book_state');
}
