using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;

namespace Picodata.Unit.Administrators;

/// <summary>The spaces that the SQL engine would make in a new cluster, as far as they matter here: those of the catalog, and one table for rows.</summary>
internal static class TestSpaces
{
    public const uint Table = 2000;

    /// <summary>Makes what is not there.</summary>
    public static async Task CreateAsync(Database database)
    {
        if (database.Schema.Space(Table) is not null)
        {
            return;
        }

        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        foreach ((uint id, string name) in new[] { (SystemSpaces.RaftState, "_raft_state"), (SystemSpaces.PicoInstance, "_pico_instance") })
        {
            TestTables.Done(transaction.Insert(SystemSpaces.Space, Space(id, name)));
            TestTables.Done(transaction.Insert(SystemSpaces.Index, ByName(id)));
        }

        transaction.EndStatement();
        TestTables.Create(transaction, Table, withSecondary: false);
        await database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
    }

    private static byte[] Space(uint id, string name)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(7);
        row.WriteUInt64(id);
        row.WriteUInt64(1);
        row.WriteString(name);
        row.WriteString("memtx");
        row.WriteUInt64(0);
        row.WriteMapHead(1);
        row.WriteString("group_id");
        row.WriteInt64(1);
        row.WriteArrayHead(0);
        return row.ToArray();
    }

    private static byte[] ByName(uint space)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(6);
        row.WriteUInt64(space);
        row.WriteUInt64(0);
        row.WriteString("pk");
        row.WriteString("tree");
        row.WriteMapHead(1);
        row.WriteString("unique");
        row.WriteBoolean(true);
        row.WriteArrayHead(1);
        row.WriteArrayHead(2);
        row.WriteInt64(0);
        row.WriteString("string");
        return row.ToArray();
    }
}
