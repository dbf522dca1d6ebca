require "logger"
require "stringio"
require "active_record"

def expect(expected, actual)
  raise "expected #{expected.inspect}, got #{actual.inspect}" unless expected == actual
end

def expect_error(kind)
  yield
rescue kind
  nil
else
  raise "expected #{kind}"
end

def dump = ActiveRecord::SchemaDumper.dump(ActiveRecord::Base.connection, StringIO.new).string

class Author < ActiveRecord::Base
  has_many :books
end

class Book < ActiveRecord::Base
  belongs_to :author
  has_and_belongs_to_many :tags
end

class Tag < ActiveRecord::Base
end

ActiveRecord::Base.establish_connection(ENV.fetch("DATABASE_URL"))
ActiveRecord::Migration.verbose = false
connection = ActiveRecord::Base.connection
migrations = ActiveRecord::MigrationContext.new("migrate", ActiveRecord::SchemaMigration)

migrations.migrate(1)
ann = Author.create!(name: "Ann", books: [Book.new(name: "Rivers", price: 10.5), Book.new(name: "Lakes")])
migrations.migrate
Book.reset_column_information
hills = Author.create_or_find_by!(name: "Bob").books.create!(title: "Hills", price: 5, facts: { pages: 120 }, languages: %w[en ru], tags: [Tag.new(label: "walks")])

expect({ "Ann" => 10.5, "Bob" => 5 }, Author.joins(:books).group(:name).sum(:price))
expect [["Bob", [%w[en ru]]]], Author.eager_load(books: :tags).where(tags: { label: "walks" }).limit(5).map { |author| [author.name, author.books.map(&:languages)] }
expect ["Hills"], Book.where("facts @> ?", { pages: 120 }.to_json).pluck(:title)
expect 2, Book.joins(:author).where(authors: { name: "Ann" }).update_all("price = price + 1")
expect [[ann.id]], Author.upsert_all([{ name: "Ann", created_at: Time.now, updated_at: Time.now }], unique_by: :name).rows
expect_error(ActiveRecord::RecordNotUnique) { ann.books.create!(title: "HILLS", price: 1) }
expect_error(ActiveRecord::InvalidForeignKey) { Tag.delete_all }
expect_error(ActiveRecord::ValueTooLong) { Author.create!(name: "n" * 81) }
Book.find(hills.id).with_lock { Book.find(hills.id).update!(price: 6) }
expect_error(ActiveRecord::StaleObjectError) { hills.update!(price: 7) }
Author.transaction do
  ann.delete
  expect 1, Book.count
  raise ActiveRecord::Rollback
end
expect 18.5, Book.sum(:price)

# Rails prepares a statement again when another process has changed its table.
other = PG.connect(ENV.fetch("DATABASE_URL"))
expect "walks", Tag.find_by(label: "walks").label
other.exec("alter table tags add color text")
expect "walks", Tag.find_by(label: "walks").label

# What db:schema:dump writes must load, and give the same dump again.
schema = dump
[
  'create_table "books", comment: "What is on sale", force: :cascade',
  'create_table "tags", id: :uuid, default: -> { "gen_random_uuid()" }',
  't.string "name", limit: 80, null: false',
  't.datetime "created_at", precision: 6, null: false',
  't.decimal "price", precision: 8, scale: 2, default: "0.0", null: false',
  't.jsonb "facts", default: {}, null: false',
  't.string "languages", default: [], array: true',
  't.index "lower((title)::text)", name: "books_by_title", unique: true, where: "(price > (0)::numeric)"',
  't.check_constraint "price >= (0)::numeric", name: "price_is_positive"',
  'add_foreign_key "books", "authors", on_delete: :cascade',
].each { |line| raise "#{line} is not in\n#{schema}" unless schema.include?(line) }
eval(schema)
expect schema, dump

# Fixtures are loaded in any order, with foreign keys switched off.
connection.insert_fixtures_set(
  { "books" => [{ "id" => 7, "author_id" => 9, "title" => "Seas" }], "authors" => [{ "id" => 9, "name" => "Eve", "created_at" => Time.now, "updated_at" => Time.now }] },
  %w[books authors])
connection.reset_pk_sequence!("authors")
expect ["Eve", 10], [Book.find(7).author.name, Author.create!(name: "Joe").id]

migrations.migrate(0)
expect %w[ar_internal_metadata schema_migrations], connection.tables.sort
puts "done"
