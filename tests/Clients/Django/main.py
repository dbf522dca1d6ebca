import io
import os
from decimal import Decimal
from unittest import TestCase

import django

os.environ["DJANGO_SETTINGS_MODULE"] = "settings"
django.setup()

from django.contrib.auth.models import User
from django.core.management import call_command
from django.db import IntegrityError, connection, transaction
from django.db.models import Count, F, Sum
from django.test import Client

from shop.models import Author, Book, Tag

check = TestCase()


def manage(*words):
    output = io.StringIO()
    call_command(*words, stdout=output)
    return output.getvalue()


def migrations():
    check.assertIn("shop.0001_initial... OK", manage("migrate"))
    with connection.cursor() as cursor:
        cursor.execute("insert into shop_author (name) values ('Ann')")
        cursor.execute("insert into shop_book (author_id, title, added) values (1, 'Rivers', '2020-02-03')")
    manage("makemigrations", "shop", "--name", "second", "--noinput")
    check.assertIn("shop.0002_second... OK", manage("migrate"))


def queries():
    ann, (bob, _) = Author.objects.get(), Author.objects.get_or_create(name="Bob")
    _, hills = Book.objects.bulk_create([Book(author=ann, title="Lakes", price=20), Book(author=bob, title="Hills", price=5, facts={"pages": 120})])
    hills.tags.add(Tag.objects.create(label="walks"))
    check.assertEqual(2, Book.objects.filter(author__name__iexact="ann").update(price=F("price") + Decimal("0.25")))
    totals = Author.objects.annotate(n=Count("books"), total=Sum("books__price")).order_by("name")
    check.assertEqual([("Ann", 2, Decimal("20.50")), ("Bob", 1, 5)], list(totals.values_list("name", "n", "total")))
    found = Book.objects.filter(facts__pages__gt=100).select_related("author").prefetch_related("tags").iterator(chunk_size=10)
    check.assertEqual([("Bob", ["walks"])], [(book.author.name, [tag.label for tag in book.tags.all()]) for book in found])
    with check.assertRaisesRegex(IntegrityError, "books_by_title"):
        Book.objects.create(author=ann, title="HILLS", price=1)

    # Django's foreign keys are checked at the commit.
    with check.assertRaisesRegex(IntegrityError, "foreign key"), transaction.atomic():
        Book.objects.select_for_update().get(title="Lakes").delete()
        Book.objects.create(author_id=99, title="Nobody")
        check.assertTrue(Book.objects.filter(author_id=99).exists())
    check.assertEqual(["Hills", "Lakes", "Rivers"], sorted(Book.objects.values_list("title", flat=True)))


def admin():
    User.objects.create_superuser("root", password="secret")
    browser = Client()

    def post(path, **form):
        check.assertEqual(302, browser.post(f"/admin/{path}", form).status_code)

    post("login/", username="root", password="secret")
    post("shop/book/add/", author=1, title="Seas", price="7", facts="{}", tags=[1])
    seas = Book.objects.get(title="Seas")
    post(f"shop/book/{seas.id}/change/", author=2, title="Oceans", price="8", facts="{}")
    check.assertIn("Changed Author, Title, Price", browser.get(f"/admin/shop/book/{seas.id}/history/").text)
    check.assertIn("2 results", browser.get("/admin/shop/book/?q=bob&o=2").text)
    check.assertIn("February 2020", browser.get("/admin/shop/book/?added__year=2020").text)
    post("auth/group/add/", name="Editors", permissions=[1, 2])
    post("shop/author/2/delete/", post="yes")
    check.assertEqual(2, Book.objects.count())
    check.assertIn("Editors", browser.get("/admin/").text)


def introspection():
    models = manage("inspectdb")
    for line in [
        "name = models.CharField(unique=True, max_length=80)",
        "author = models.ForeignKey(ShopAuthor, models.DO_NOTHING)",
        "title = models.CharField(max_length=200, db_comment='As on the cover')",
        "price = models.DecimalField(max_digits=8, decimal_places=2)",
        "id = models.BigAutoField(primary_key=True)",
        "unique_together = (('book', 'tag'),)",
    ]:
        check.assertIn(line, models)


def fixtures():
    manage("dumpdata", "shop", "--output", "shop.json")
    manage("flush", "--noinput")
    check.assertIn("Installed 4 object(s)", manage("loaddata", "shop.json"))
    check.assertEqual(2, Author.objects.create(name="Eve").id)


migrations()
queries()
admin()
introspection()
fixtures()
manage("migrate", "shop", "zero")
check.assertEqual([], [name for name in connection.introspection.table_names() if name.startswith("shop")])
print("done")
