using System.Buffers;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sql.Types;
using Picodata.Storage.Files;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Scalars;

public sealed class CustomTypeTests
{
    [Theory]
    [InlineData("int4range", "[1,5)", "0200000004000000010000000400000005")]
    [InlineData("numrange", "(,1.5]", "0c0000000c000200000000000100011388")]
    [InlineData("daterange", "empty", "01")]
    [InlineData("int4multirange", "{(,2),[4,)}", "000000020000000908000000040000000200000009120000000400000004")]
    [InlineData("jsonpath", "strict $[1]", "0173747269637420245b315d")]
    [InlineData("jsonb", "[1, 2]", "015b312c20325d")]
    public void Binary_forms_are_those_of_postgres(string type, string text, string hex)
    {
        TypeCodec codec = TypeCodec.For(SqlType.All.Single(each => each.Name == type));
        var written = new ArrayBufferWriter<byte>();
        codec.WriteBinary(codec.ParseText(text, TypeContext.Default), written, TypeContext.Default);
        Assert.Equal(hex, Convert.ToHexStringLower(written.WrittenSpan));
        Assert.Equal(text, codec.ToText(codec.ParseBinary(Convert.FromHexString(hex), TypeContext.Default), TypeContext.Default));
    }

    [Fact]
    public void Jsonb_that_was_stored_unchecked_is_shown_and_compared()
    {
        Assert.Equal("{bad", TypeCodec.For(SqlType.Jsonb).ToText(Stored("{bad"), TypeContext.Default));
        Datum[] values = [Stored("{bad"), Stored(""), Stored("{bad"), Stored("""{"b":1,"a":0,"a":2e0}"""), Stored("""{"a": 2, "b": 1}""")];
        Assert.Equal(3, values.Distinct(DatumComparer.Instance).Count());
        Assert.True(DatumComparer.Compare(values[0], values[3]) > 0);

        static Datum Stored(string text)
        {
            var writer = new MsgPackWriter(64);
            writer.WriteString(text);
            var reader = new MsgPackReader(writer.WrittenSpan);
            return ColumnCodec.For(SqlType.Jsonb).Read(ref reader);
        }
    }

    [Fact]
    public async Task New_stored_forms_wait_for_older_members()
    {
        await using SqlServer server = await SqlServer.StartAsync(version: "0.1.0");
        await using SqlClient client = server.Connect();
        await client.RunAsync("create table t (id int primary key, j jsonb, a text[]); insert into t values (1, '1', '{x}'); update t set a[2] = 'y'");
        Assert.Null(await client.TryAsync("create table u (id int primary key, r numrange)", SqlStates.FeatureNotSupported));
        Assert.Null(await client.TryAsync("alter table t add p jsonpath[]", SqlStates.FeatureNotSupported));
        Assert.Null(await client.TryAsync("update t set a[0] = 'w'", SqlStates.FeatureNotSupported));
        Assert.Null(await client.TryAsync("insert into t values (2, '1', '[0:0]={x}')", SqlStates.FeatureNotSupported));
    }

    [Fact]
    public async Task New_stored_forms_are_there_after_a_restart()
    {
        ModelledDisk disk;
        await using (SqlBench before = await SqlBench.OpenAsync())
        {
            disk = before.Disk;
            await RunAsync(before, "create table t (id int primary key, r int8range, p jsonpath, a text[]); insert into t values (1, '[1,2]', '$[0]', '[0:0]={x}')");
        }

        await using SqlBench after = await SqlBench.OpenAsync(disk);
        Assert.Contains("1 | [1,3) | $[0] | [0:0]={x}", await RunAsync(after, "select * from t"));

        static Task<string> RunAsync(SqlBench bench, string sql) => GoldenSqlTests.RunAsync(bench, sql + "\n----\n", () => Task.CompletedTask);
    }

    [Theory]
    [InlineData("repeat('(', 200000)::jsonpath")]
    [InlineData("repeat('-', 500000)::jsonpath")]
    [InlineData("('$' || repeat('.a', 200000))::jsonpath")]
    [InlineData("jsonb_set('[0]', '{0}', (repeat('[', 512) || repeat(']', 512))::jsonb)")]
    public async Task Deep_nesting_is_an_error(string expression)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        Assert.Null(await client.TryAsync($"select {expression}", SqlStates.StatementTooComplex));
    }
}
