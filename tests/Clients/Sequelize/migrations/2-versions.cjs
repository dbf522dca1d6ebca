module.exports = {
  async up(schema, types) {
    await schema.renameColumn('books', 'name', 'title');
    await schema.changeColumn('books', 'title', { type: types.STRING(200), allowNull: false });
    await schema.addColumn('books', 'version', { type: types.INTEGER, allowNull: false, defaultValue: 0 });
    await schema.addColumn('books', 'facts', types.JSONB);
    await schema.addIndex('books', ['authorId', 'title'], { unique: true });
  },
  async down(schema) {
    await schema.removeIndex('books', ['authorId', 'title']);
    await schema.removeColumn('books', 'facts');
    await schema.removeColumn('books', 'version');
    await schema.renameColumn('books', 'title', 'name');
  },
};
