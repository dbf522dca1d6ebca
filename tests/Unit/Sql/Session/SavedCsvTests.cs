using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>CSV as spreadsheets save it is loaded as meant, or refused with line and remedy. It arrives byte by byte.</summary>
public sealed class SavedCsvTests
{
    private const string Header = "town,price,day\n", Body = "Тверь,1234.5,2026-12-31\nGraz,,2026-01-02\n", Sample = Header + Body;
    private const string Loaded = "Тверь | 1234.5 | 2026-12-31\nGraz | NULL | 2026-01-02\nSELECT 2\n";

    [Theory]
    [MemberData(nameof(SavedForms.Utf8), MemberType = typeof(SavedForms))]
    public async Task Marks_and_line_ends_do_not_count(string form)
    {
        Assert.Equal(Loaded, await LoadAsync(SavedForms.Of(Sample, form), "format csv, header match"));
        Assert.Equal(Loaded, await LoadAsync(SavedForms.Of(Body, form), "delimiter ',', null ''"));
    }

    [Theory]
    [MemberData(nameof(SavedForms.Wide), MemberType = typeof(SavedForms))]
    public async Task Unicode_text_is_refused(string form) =>
        Assert.Matches("(?s)^ERROR 22021.*Save it as UTF-8.*line 1", await LoadAsync(SavedForms.Of(Sample, form)));

    [Theory]
    [MemberData(nameof(SavedForms.Padded), MemberType = typeof(SavedForms))]
    public async Task Empty_lines_are_named(string form) => Assert.Matches("(?s)The line is empty.*line 4", await LoadAsync(SavedForms.Of(Sample, form)));

    [Theory]
    [InlineData("windows-1251", "WIN1251")]
    [InlineData("cp866", "cp866")]
    [InlineData("koi8-r", "koi8-r")]
    [InlineData("shift_jis", "SJIS")]
    [InlineData("gb18030", "GB18030")]
    public async Task Code_pages_are_converted_when_named(string form, string name)
    {
        byte[] data = SavedForms.Of(Sample, form);
        Assert.Equal(Loaded, await LoadAsync(data, $"format csv, header, encoding '{name}'"));
        Assert.Equal(Loaded, await LoadAsync(data, before: $"set client_encoding = '{name}'"));
        Assert.Equal(Loaded, await LoadAsync(SavedForms.Of(Sample, "bom"), before: $"set client_encoding = '{name}'"));
        Assert.Matches("(?s)^ERROR 22021.*ENCODING 'WIN1251'.*line 2", await LoadAsync(data));
        Assert.Matches("(?s)^ERROR 22021.*line 1", await LoadAsync(SavedForms.Of("Город\n", form)));
    }

    [Theory]
    [InlineData(",", ";", "DELIMITER ';'.*line 2: \"Тверь;1234.5;2026-12-31\"", ", delimiter ';'")]
    [InlineData(",", "\t", @"DELIMITER E'\\t'", @", delimiter E'\t'")]
    [InlineData(",,", ",\"\",", "FORCE_NULL .price.*line 3", ", force_null (price)")]
    [InlineData(",,", ",#N/A,", "NULL '#N/A'.*line 3", ", null '#N/A'")]
    [InlineData("town,", "Prices,,\ntown,", "Remove the lines above.*line 2", null)]
    [InlineData("town,", "sep=,\ntown,", "Remove the lines above.*line 2", null)]
    [InlineData("\n", ",\n", "ends with a delimiter.*line 2", null)]
    [InlineData("1234.5", "\"1234,5\"", "decimal point.*line 2, column price", null)]
    [InlineData("1234.5", "1\u00A0234.5", "separators of thousands", null)]
    [InlineData("1234.5", "$1234.5", "without units", null)]
    [InlineData("2026-12-31", "31.12.2026", "datestyle.*line 2, column day", null)]
    [InlineData("Graz,,", "\"Graz\nWest\nSide\",x,", "line 5, column price", null)]
    [InlineData("Тверь", "\"Тверь", "unterminated.*begins in line 2.*line 4: \"\"Тверь", null)]
    [InlineData("02\n", "02\r\n", "carriage return.*line 3", null)]
    [InlineData("town", "PK\u0003\u0004", "workbook", null)]
    public async Task Refusals_tell_the_line_and_a_remedy_that_works(string usual, string saved, string message, string? remedy)
    {
        byte[] data = Encoding.UTF8.GetBytes(Sample.Replace(usual, saved));
        Assert.Matches("(?s)^ERROR.*" + message, await LoadAsync(data));
        if (remedy is not null)
        {
            Assert.Equal(Loaded, await LoadAsync(data, "format csv, header" + remedy));
        }
    }

    [Theory]
    [InlineData(CopyForm.Text)]
    [InlineData(CopyForm.Csv)]
    [InlineData(CopyForm.Binary)]
    public async Task A_value_that_begins_like_a_mark_comes_back_and_no_trailer_is_needed(CopyForm form)
    {
        var writer = new CopyWriter(CopyOptions.Create(form, null, null, null, null, CopyHeader.None));
        writer.Begin(["town", "price", "day"]);
        writer.BeginRow();
        writer.Field("\uFEFFa"u8);
        writer.Null();
        writer.Null();
        writer.EndRow();
        Assert.Equal("\uFEFFa | NULL | NULL\nSELECT 1\n", await LoadAsync(writer.Bytes.ToArray(), $"format {form}"));
    }

    /// <summary>The rows that were loaded, or the error.</summary>
    private static async Task<string> LoadAsync(byte[] data, string options = "format csv, header", string before = "")
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using ISqlSession session = bench.Session();
        var output = new TextOutput(session);
        await session.SimpleQueryAsync($"create table t (town text primary key, price numeric, day date); {before}", output, CancellationToken.None);
        Array.ForEach(data, value => output.CopyInput.Enqueue([value]));
        try
        {
            await session.SimpleQueryAsync($"copy t from stdin ({options}); select * from t order by town desc", output, CancellationToken.None);
            return output.Take().Split("day date\n")[1];
        }
        catch (DbException error)
        {
            output.Take();
            output.Error(error);
            return output.Take();
        }
    }
}
