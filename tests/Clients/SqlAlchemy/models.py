from datetime import datetime
from decimal import Decimal

from sqlalchemy import CheckConstraint, Column, Enum, ForeignKey, Identity, Index, Numeric, String, Table, func, text
from sqlalchemy.dialects.postgresql import JSONB
from sqlalchemy.orm import DeclarativeBase, Mapped, mapped_column, relationship


def models(second):
    """The model of the first migration, or that of the second: its metadata, Author, Book and Tag."""

    class Base(DeclarativeBase):
        pass

    class Author(Base):
        __tablename__ = "authors"
        id: Mapped[int] = mapped_column(Identity(), primary_key=True)
        name: Mapped[str] = mapped_column(String(80), unique=True, comment="As on the cover")
        created: Mapped[datetime] = mapped_column(server_default=func.now())
        books: Mapped[list["Book"]] = relationship(cascade="all, delete", passive_deletes=True, order_by="Book.id")

    class Tag(Base):
        __tablename__ = "tags"
        label: Mapped[str] = mapped_column(primary_key=True)

    class Book(Base):
        __tablename__ = "books"
        id: Mapped[int] = mapped_column(primary_key=True)
        author_id: Mapped[int] = mapped_column(ForeignKey("authors.id", ondelete="CASCADE"), index=True)
        title: Mapped[str] = mapped_column(String(200 if second else 100))
        price: Mapped[Decimal] = mapped_column(Numeric(8, 2), server_default="0")
        state: Mapped[str] = mapped_column(Enum("draft", "sold", name="state"), server_default="draft")
        version: Mapped[int] = mapped_column()
        __mapper_args__ = {"version_id_col": version}
        __table_args__ = (CheckConstraint("price >= 0", name="price_is_positive"),)
        if second:
            facts = mapped_column(JSONB, nullable=False, server_default="{}")
            tags = relationship(Tag, Table(
                "book_tags", Base.metadata,
                Column("book_id", ForeignKey("books.id", ondelete="CASCADE"), primary_key=True),
                Column("label", ForeignKey("tags.label"), primary_key=True)))

    if second:
        Index("books_by_title", func.lower(Book.title), unique=True, postgresql_where=text("price > 0"))
    return Base.metadata, Author, Book, Tag
