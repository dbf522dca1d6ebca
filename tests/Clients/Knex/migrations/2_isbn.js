export async function up(knex) {
  await knex.schema.alterTable('books', (table) => {
    table.string('isbn', 13);
    table.string('title', 200).notNullable().alter();
    table.renameColumn('details', 'facts');
    table.unique(['isbn'], { predicate: knex.whereNotNull('isbn') });
  });
}

export async function down(knex) {
  await knex.schema.alterTable('books', (table) => {
    table.dropColumn('isbn');
    table.renameColumn('facts', 'details');
  });
}
