using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The outcomes of a lost replicaset's transactions, in the home's <c>_schema</c>: <c>["pico:settled:UUID", name, {"ID": committed,
/// ...}]</c>.
/// The UUID is the replicaset's. An outcome is acknowledged here before any owner hears of it, and never changes. The row stays.
/// </summary>
internal static class SettlementRecord
{
    private static readonly string Prefix = KeyFamily.Settled.Text;

    /// <summary>The outcomes of all replicasets that were ever lost: one may have had parts of another's transactions.</summary>
    public static Dictionary<Guid, bool> ReadAll(Database home)
    {
        var outcomes = new Dictionary<Guid, bool>();
        SchemaRows.Read(home, Prefix).ForEach(row => Read(row, outcomes));
        return outcomes;
    }

    /// <summary>True once the decisions in a lost replicaset's archive have been recorded.</summary>
    public static bool Has(Database home, Guid uuid) => SchemaRows.Read(home, Prefix).Exists(row =>
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        return reader.ReadString() == $"{Prefix}{uuid:D}";
    });

    /// <summary>Adds outcomes to a replicaset's row; completes when that is acknowledged. One call at a time.</summary>
    public static async Task WriteAsync(Database home, Guid uuid, string name, IReadOnlyDictionary<Guid, bool> added)
    {
        string key = $"{Prefix}{uuid:D}";
        var outcomes = new Dictionary<Guid, bool>(added);
        using Transaction transaction = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        bool isThere = transaction.TryGetLatest(SystemSpaces.Schema, SystemSpaces.SchemaKey(key), out ReadOnlySpan<byte> old);
        if (isThere)
        {
            Read(old, outcomes);
        }

        byte[] row = Row(key, name, outcomes);
        WriteResult result = isThere
            ? transaction.Update(SystemSpaces.Schema, SystemSpaces.SchemaKey(key), row)
            : transaction.Insert(SystemSpaces.Schema, row);
        if (result.Outcome != WriteOutcome.Done)
        {
            throw new DbException(SqlStates.InternalError, $"the settlement of {name} could not be written: {result.Outcome}");
        }

        transaction.EndStatement();
        await home.WaitReplicatedAsync(transaction.Commit(), CancellationToken.None).ConfigureAwait(false);
    }

    private static byte[] Row(string key, string name, Dictionary<Guid, bool> outcomes)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(3);
        row.WriteString(key);
        row.WriteString(name);
        row.WriteMapHead(outcomes.Count);
        foreach ((Guid id, bool isCommitted) in outcomes)
        {
            row.WriteString($"{id:N}");
            row.WriteBoolean(isCommitted);
        }

        return row.ToArray();
    }

    private static void Read(ReadOnlySpan<byte> row, Dictionary<Guid, bool> outcomes)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        reader.Skip();
        reader.Skip();
        for (int count = reader.ReadMapHead(); count > 0; count--)
        {
            outcomes[Guid.ParseExact(reader.ReadString(), "N")] = reader.ReadBoolean();
        }
    }
}
