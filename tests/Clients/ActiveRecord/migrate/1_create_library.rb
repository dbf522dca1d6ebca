class CreateLibrary < ActiveRecord::Migration[6.1]
  def change
    create_table :authors do |t|
      t.string :name, limit: 80, null: false, index: { unique: true }
      t.timestamps
    end
    create_table :books, comment: "What is on sale" do |t|
      t.references :author, null: false, foreign_key: { on_delete: :cascade }
      t.string :name, null: false
      t.decimal :price, precision: 8, scale: 2, null: false, default: 0
      t.integer :lock_version, null: false, default: 0
    end
  end
end
