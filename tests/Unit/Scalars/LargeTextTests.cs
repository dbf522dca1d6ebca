using Picodata.Core;
using Picodata.Sql.Types;
using Xunit;

namespace Picodata.Unit.Scalars;

public sealed class LargeTextTests
{
    [Fact]
    public void Results_equal_those_of_the_string_methods()
    {
        var random = new Random(1);
        string Text(int most) => random.GetString("ab", random.Next(most + 1));
        for (int i = 0; i < 2000; i++)
        {
            (string text, string from, string to) = (Text(10), Text(3), Text(3));
            Assert.Equal(from.Length == 0 ? text : text.Replace(from, to, StringComparison.Ordinal), LargeText.Replace(text, from, to));
            Assert.Equal(text.Split(from), LargeText.Split(text, from).Select(part => text[part]));
            Assert.Equal(text.Split(from).Length - 1, LargeText.Count(text, from));
        }
    }

    [Fact]
    public Task Long_text_operations_notice_a_cancel() => Task.Run(() =>
    {
        string text = new string(',', 10_000) + "x";
        RunningStatement.Serve(new RunningStatement.Ending { IsWanted = true, Values = new ValueMemory(MemoryShare.Free) });
        Func<object>[] operations =
            [() => LargeText.Replace(text, ",", ""), () => LargeText.Split(text, ",").Count(), () => JsonText.Quote(text)];
        Assert.All(operations, operation => Assert.Equal(SqlStates.QueryCanceled, Assert.Throws<DbException>(operation).SqlState));
    });

    [Theory]
    [InlineData("[", ",", "]")]
    [InlineData("{\"a\":", ",\"b\":", "}")]
    public Task Reading_JSON_of_small_containers_notices_a_cancel(string open, string between, string close) => Task.Run(() =>
    {
        string text = Enumerable.Range(0, 13).Aggregate("1", (inner, _) => open + inner + between + inner + close);
        RunningStatement.Serve(new RunningStatement.Ending { IsWanted = true, Values = new ValueMemory(MemoryShare.Free) });
        Action[] readings = [() => JsonText.Parse(text), () => JsonText.FindMember(text, "c", JsonEscapes.Any)];
        Assert.All(readings, reading => Assert.Equal(SqlStates.QueryCanceled, Assert.Throws<DbException>(reading).SqlState));
    });

    [Fact]
    public Task A_deep_recursion_notices_a_cancel_at_its_guard() => Task.Run(() =>
    {
        static int Walk(int depth) => StackGuard.Checked(depth) == 0 ? 0 : Walk(depth - 1) + 1;
        static void WalkOften(int depth) => Enumerable.Range(0, 5000).ToList().ForEach(_ => Walk(depth));
        Walk(1);
        RunningStatement.Serve(new RunningStatement.Ending { IsWanted = true, Values = new ValueMemory(MemoryShare.Free) });
        WalkOften(depth: 3);
        Assert.Equal(SqlStates.QueryCanceled, Assert.Throws<DbException>(() => WalkOften(depth: 10_000)).SqlState);
    });

    [Fact]
    public void Matches_take_no_memory()
    {
        string text = new string(',', 1_000_000) + "x";
        long before = GC.GetAllocatedBytesForCurrentThread();
        (string replaced, int parts) = (LargeText.Replace(text, ",", ""), LargeText.Split(text, ",").Count());
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal(("x", 1_000_001), (replaced, parts));
    }
}
