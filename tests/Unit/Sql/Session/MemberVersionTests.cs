using System.Text;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>Which instances keep the cluster from using a newer feature.</summary>
public sealed class MemberVersionTests
{
    /// <summary>An instance that is to be expelled stays a primary until another one can take its place.</summary>
    [Theory]
    [InlineData("Online", false)]
    [InlineData("Expelled", true)]
    public async Task An_older_instance_counts_until_it_is_expelled(string current, bool isKnown)
    {
        await using SqlBench bench = await SqlBench.OpenAsync(settle: options => options with { Version = "0.2.0" });
        using Transaction change = bench.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        change.BeginStatement();
        string row;
        using (IndexCursor rows = change.OpenCursor(SystemSpaces.PicoInstance, 0, KeyRange.All, descending: false))
        {
            Assert.True(rows.MoveNext());
            row = Encoding.Latin1.GetString(rows.Current);
        }

        string changed = row.Replace(State("Online") + State("Online"), State(current) + State("Expelled"), StringComparison.Ordinal);
        change.Overwrite(SystemSpaces.PicoInstance, Encoding.Latin1.GetBytes(changed));
        change.EndStatement();
        change.BeginStatement();

        Assert.NotEqual(row, changed);
        Assert.Equal(isKnown, MemberVersions.Know(change, ClusterFeature.SchemaChangesAtOwners));

        static string State(string name) => $"\u0092{(char)(0xa0 + name.Length)}{name}\u0001";
    }
}
