using System.Data;
using Dapper;
using Npgsql;
using Xunit;

namespace Picodata.Clients;

/// <summary>Dapper fills records by their constructors, so the types of columns must be exactly PostgreSQL's.</summary>
internal static class DapperProgram
{
    public static async Task RunAsync(string address)
    {
        await using var db = new NpgsqlConnection(address);
        await db.OpenAsync();
        await db.ExecuteAsync("""
            create table writers (id serial primary key, name varchar(80) not null unique);
            create table novels (id bigint generated always as identity primary key, writer int not null references writers on delete cascade, title text not null);
            """);
        Assert.Equal(2, await db.ExecuteAsync("insert into writers (name) values (@Name)", new[] { new { Name = "Ann" }, new { Name = "Bob" } }));
        await db.ExecuteAsync("insert into novels (writer, title) values (1, 'Rivers'), (1, 'Lakes'), (2, 'Hills')");
        await db.ExecuteAsync("alter table novels add price numeric(8, 2) not null default 5, add pages smallint not null default 100, add printed timestamptz not null default now()");

        var printed = new DateTime(2020, 2, 3, 4, 5, 6, DateTimeKind.Utc);
        Assert.Equal(2, await db.ExecuteAsync("update novels set price = price + @more, printed = @printed where title = any(@titles)", new { more = 0.5m, printed, titles = new[] { "Rivers", "Hills" } }));
        Assert.Equal(
            [(new Writer(1, "Ann"), new Novel(1, "Rivers", 5.5m, 100, printed)), (new Writer(2, "Bob"), new Novel(3, "Hills", 5.5m, 100, printed))],
            await db.QueryAsync<Writer, Novel, (Writer, Novel)>(
                "select w.*, n.id, title, price, pages, printed from writers w join novels n on n.writer = w.id where printed = @printed order by n.id", (writer, novel) => (writer, novel), new { printed }));

        PostgresException refused = await Assert.ThrowsAsync<PostgresException>(() => db.ExecuteAsync("insert into novels (writer, title) values (99, 'Nobody')"));
        Assert.Equal(("23503", "novels", "novels_writer_fkey"), (refused.SqlState, refused.TableName, refused.ConstraintName));
        await using (NpgsqlTransaction transaction = await db.BeginTransactionAsync())
        {
            await db.ExecuteAsync("delete from writers where id = @id", new { id = 1 }, transaction);
            Assert.Equal(1, await db.ExecuteScalarAsync<int>("select count(*) from novels", transaction: transaction));
            await transaction.RollbackAsync();
        }

        await using (SqlMapper.GridReader results = await db.QueryMultipleAsync("select sum(price) from novels; select name from writers order by id"))
        {
            Assert.Equal(16m, await results.ReadSingleAsync<decimal>());
            Assert.Equal(["Ann", "Bob"], await results.ReadAsync<string>());
        }

        await db.ExecuteAsync("create function titles_of(who int) returns setof text language sql as 'select title from novels where writer = who order by id'");
        Assert.Equal(["Rivers", "Lakes"], await db.QueryAsync<string>("select * from titles_of(@who)", new { who = 1 }));
        await IntrospectAsync(db);
    }

    private static async Task IntrospectAsync(NpgsqlConnection db)
    {
        DataTable columns = await db.GetSchemaAsync("Columns", [null, "public", "writers"]);
        Assert.Equal(["id integer", "name character varying"], columns.Select().Select(row => $"{row["column_name"]} {row["data_type"]}").Order());
        await using var command = new NpgsqlCommand("select id, price from novels", db);
        await using NpgsqlDataReader reader = await command.ExecuteReaderAsync(CommandBehavior.KeyInfo);
        Assert.Equal(
            ["novels.id key True scale 0", "novels.price key False scale 2"],
            (await reader.GetColumnSchemaAsync()).Select(column => $"{column.BaseTableName}.{column.BaseColumnName} key {column.IsKey} scale {column.NumericScale ?? 0}"));
    }

    private sealed record Writer(int Id, string Name);

    private sealed record Novel(long Id, string Title, decimal Price, short Pages, DateTime Printed);
}
