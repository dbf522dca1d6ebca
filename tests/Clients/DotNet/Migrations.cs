using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Migrations;
using Npgsql.EntityFrameworkCore.PostgreSQL.Metadata;

namespace Picodata.Clients;

[DbContext(typeof(Library))]
[Migration("20200101000000_First")]
internal sealed class First : Migration
{
    private const string Strategy = "Npgsql:ValueGenerationStrategy";

    protected override void Up(MigrationBuilder schema)
    {
        schema.CreateTable(
            "Authors",
            table => new
            {
                Id = table.Column<int>("integer").Annotation(Strategy, NpgsqlValueGenerationStrategy.IdentityByDefaultColumn),
                Name = table.Column<string>("character varying(80)", comment: "As on the cover"),
            },
            constraints: table => table.PrimaryKey("PK_Authors", author => author.Id));
        schema.CreateTable(
            "Books",
            table => new
            {
                Id = table.Column<long>("bigint").Annotation(Strategy, NpgsqlValueGenerationStrategy.IdentityByDefaultColumn),
                AuthorId = table.Column<int>("integer"),
                Name = table.Column<string>("text"),
                Price = table.Column<int>("integer", nullable: true),
            },
            constraints: table =>
            {
                table.PrimaryKey("PK_Books", book => book.Id);
                table.ForeignKey("FK_Books_Authors_AuthorId", book => book.AuthorId, "Authors", "Id", onDelete: ReferentialAction.Cascade);
            });
        schema.CreateIndex("IX_Books_AuthorId", "Books", "AuthorId");
        schema.InsertData("Authors", ["Name"], columnTypes: ["text"], values: ["Ann"]);
        schema.InsertData("Books", ["AuthorId", "Name"], columnTypes: ["integer", "text"], values: [1, "Rivers"]);
    }

    protected override void Down(MigrationBuilder schema)
    {
        schema.DropTable("Books");
        schema.DropTable("Authors");
    }
}

[DbContext(typeof(Library))]
[Migration("20200102000000_Second")]
internal sealed class Second : Migration
{
    protected override void Up(MigrationBuilder schema)
    {
        schema.RenameColumn("Name", "Books", "Title");
        schema.AlterColumn<decimal>("Price", "Books", "numeric(8,2)", defaultValue: 0m, oldClrType: typeof(int), oldType: "integer", oldNullable: true);
        schema.AddColumn<List<string>>("Languages", "Books", "text[]", defaultValueSql: "'{}'");
        schema.AddColumn<string>("Facts", "Books", "jsonb", defaultValue: "{\"Pages\": 0}");
        schema.CreateIndex("IX_Books_Title", "Books", ["Title", "Price"], unique: true, filter: "\"Price\" > 0", descending: [false, true]);
        schema.CreateSequence<int>("Orders", startValue: 1000, incrementBy: 10);
    }

    protected override void Down(MigrationBuilder schema)
    {
        schema.DropSequence("Orders");
        schema.DropIndex("IX_Books_Title", "Books");
        schema.DropColumn("Facts", "Books");
        schema.DropColumn("Languages", "Books");
        schema.RenameColumn("Title", "Books", "Name");
    }
}
