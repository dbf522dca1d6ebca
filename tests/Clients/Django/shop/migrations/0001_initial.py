from django.db import migrations, models


class Migration(migrations.Migration):
    """The second migration is what makemigrations finds between this and the models."""

    initial = True
    operations = [
        migrations.CreateModel("Author", [
            ("id", models.AutoField(primary_key=True, auto_created=True, serialize=False, verbose_name="ID")),
            ("name", models.CharField(max_length=80)),
        ]),
        migrations.CreateModel("Book", [
            ("id", models.AutoField(primary_key=True, auto_created=True, serialize=False, verbose_name="ID")),
            ("author", models.ForeignKey("shop.Author", models.CASCADE, related_name="books")),
            ("title", models.CharField(max_length=100)),
            ("added", models.DateTimeField(auto_now_add=True)),
        ]),
    ]
