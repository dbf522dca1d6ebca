module.exports = {
  async up(schema, types) {
    await schema.createTable('authors', {
      id: { type: types.INTEGER, primaryKey: true, autoIncrement: true },
      name: { type: types.STRING(80), allowNull: false, unique: true },
    });
    await schema.createTable('books', {
      id: { type: types.INTEGER, primaryKey: true, autoIncrement: true },
      authorId: { type: types.INTEGER, allowNull: false, references: { model: 'authors', key: 'id' }, onDelete: 'CASCADE', onUpdate: 'CASCADE' },
      name: { type: types.STRING(100), allowNull: false },
      price: { type: types.DECIMAL(8, 2), allowNull: false, defaultValue: 0, comment: 'With tax' },
      state: { type: types.ENUM('draft', 'sold'), allowNull: false, defaultValue: 'draft' },
    });
  },
  async down(schema) {
    await schema.dropTable('books');
    await schema.dropTable('authors');
  },
};
