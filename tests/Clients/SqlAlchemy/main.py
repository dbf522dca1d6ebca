import os
from decimal import Decimal
from unittest import TestCase

from alembic import command
from alembic.config import Config
from sqlalchemy import create_engine, func, inspect, select, update
from sqlalchemy.exc import IntegrityError
from sqlalchemy.orm import Session, joinedload
from sqlalchemy.orm.exc import StaleDataError

from models import models

check = TestCase()
engine = create_engine(os.environ["DATABASE_URL"])
alembic = Config(attributes={"engine": engine})
alembic.set_main_option("script_location", "migrations")
os.mkdir("migrations/versions")


def migrate(second):
    """Writes and runs a migration. Afterwards Alembic must find no difference from the model."""
    alembic.attributes["metadata"], *classes = models(second)
    command.revision(alembic, autogenerate=True)
    command.upgrade(alembic, "head")
    command.check(alembic)
    return classes


Author, Book, Tag = migrate(False)
with Session(engine) as session, session.begin():
    session.add(Author(name="Ann", books=[Book(title="Rivers", price=10.5, state="draft"), Book(title="Lakes", price=0, state="sold")]))

Author, Book, Tag = migrate(True)
with Session(engine) as session, Session(engine) as other:
    session.add(Author(name="Bob", books=[Book(title="Hills", price=5, facts={"pages": 120}, tags=[Tag(label="walks")])]))
    session.commit()
    totals = select(Author.name, func.sum(Book.price)).join(Author.books).group_by(Author.id).order_by(Author.name)
    check.assertEqual([("Ann", Decimal("10.50")), ("Bob", 5)], session.execute(totals).all())
    found = select(Author).where(Author.books.any(Book.facts["pages"].as_integer() > 100)).options(joinedload(Author.books).selectinload(Book.tags)).limit(5)
    (bob,) = session.scalars(found).unique()
    check.assertEqual(["walks"], [tag.label for tag in bob.books[0].tags])

    other.get(Book, bob.books[0].id, with_for_update=True).price = 6
    other.commit()
    bob.books[0].price = 7
    check.assertRaises(StaleDataError, session.commit)
    session.rollback()

    raised = update(Book).where(Book.author_id == Author.id, Author.name == "Ann", Book.state == "draft").values(price=Book.price + 1).returning(Book.price)
    check.assertEqual([Decimal("11.50")], session.scalars(raised).all())
    with check.assertRaisesRegex(IntegrityError, "books_author_id_fkey"), session.begin_nested():
        session.add(Book(author_id=99, title="Nobody"))
    session.commit()
    session.delete(bob)
    check.assertEqual(2, session.scalar(select(func.count(Book.id))))
    session.rollback()
    check.assertEqual([("Ann", Decimal("11.50")), ("Bob", 6)], list(session.execute(totals, execution_options={"yield_per": 1})))

schema = inspect(engine)
check.assertEqual(["alembic_version", "authors", "book_tags", "books", "tags"], sorted(schema.get_table_names()))
check.assertEqual(
    [("id", "INTEGER", "nextval('books_id_seq'::regclass)"), ("author_id", "INTEGER", None), ("title", "VARCHAR(200)", None), ("price", "NUMERIC(8, 2)", "'0'::numeric"),
     ("state", "state", "'draft'::state"), ("version", "INTEGER", None), ("facts", "JSONB", "'{}'::jsonb")],
    [(column["name"], column["type"].compile(engine.dialect), column["default"]) for column in schema.get_columns("books")])
check.assertEqual([("authors", {"ondelete": "CASCADE"})], [(key["referred_table"], key["options"]) for key in schema.get_foreign_keys("books")])
check.assertEqual(["price_is_positive"], [constraint["name"] for constraint in schema.get_check_constraints("books")])
check.assertEqual([("books_by_title", True), ("ix_books_author_id", False)], [(index["name"], index["unique"]) for index in schema.get_indexes("books")])
check.assertEqual([["draft", "sold"]], [enum["labels"] for enum in schema.get_enums()])

command.downgrade(alembic, "base")
check.assertEqual(["alembic_version"], inspect(engine).get_table_names())
print("done")
