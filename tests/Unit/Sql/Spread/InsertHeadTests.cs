using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

public sealed class InsertHeadTests
{
    [Theory]
    [InlineData("insert into t values", "(1, 'a')", "")]
    [InlineData("/* load */ INSERT INTO s.t AS x (id, \"values\") OVERRIDING SYSTEM VALUE VALUES", "((1), ');')", " returning 1")]
    [InlineData("insert into t values", "((select 1), default)", " returning $1; select 1")]
    public void A_long_insert_is_cut_after_seventeen_rows(string start, string row, string end) =>
        Assert.Equal($"{start} {Rows(row, 17)}", InsertHead.Of($"{start} {Rows(row, 1000)}{end}"));

    [Theory]
    [InlineData("insert into t values {0}", "(1)", 100)]
    [InlineData("insert into t values {0}", "(1, $1)", 1000)]
    [InlineData("insert into t values (1); values {0}", "(1, 2)", 1000)]
    [InlineData("insert into t values (1) returning {0}", "(1, 2)", 1000)]
    [InlineData("insert into t select 1, 2 except values {0}", "(1, 2)", 1000)]
    [InlineData("with w as (select 1) insert into t values {0}", "(1, 2)", 1000)]
    [InlineData("values {0}", "(1, 2)", 1000)]
    public void Other_texts_are_planned_whole(string format, string row, int count) =>
        Assert.Null(InsertHead.Of(format.Replace("{0}", Rows(row, count))));

    private static string Rows(string row, int count) => string.Join(", ", Enumerable.Repeat(row, count));
}
