class AddTags < ActiveRecord::Migration[6.1]
  def change
    enable_extension "pgcrypto"
    rename_column :books, :name, :title
    add_column :books, :facts, :jsonb, null: false, default: {}
    add_column :books, :languages, :string, array: true, default: []
    up_only { add_index :books, "lower(title)", name: "books_by_title", unique: true, where: "price > 0" }
    add_check_constraint :books, "price >= 0", name: "price_is_positive"
    create_table(:labels, id: :uuid) { |t| t.text :label }
    rename_table :labels, :tags
    create_table :books_tags, id: false do |t|
      t.references :book, foreign_key: { on_delete: :cascade }
      t.references :tag, type: :uuid, foreign_key: true
    end
  end
end
