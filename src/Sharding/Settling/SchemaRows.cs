using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Rows of <c>_schema</c> whose keys begin with one prefix, such as <c>pico:decided:</c>.</summary>
internal static class SchemaRows
{
    /// <param name="prefix">Ends with a colon.</param>
    public static List<byte[]> Read(Database database, string prefix)
    {
        var found = new List<byte[]>();
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        using IndexCursor rows = transaction.OpenCursor(SystemSpaces.Schema, 0, SystemSpaces.SchemaKeys(prefix), descending: false);
        while (rows.MoveNext())
        {
            found.Add(rows.Current.ToArray());
        }

        return found;
    }

    /// <summary>Deletes the rows of some transactions in one commit, and gives its number.</summary>
    public static async Task<long> DeleteAsync(Database database, string prefix, IEnumerable<Guid> transactions)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        foreach (byte[] key in transactions.Select(id => SystemSpaces.SchemaKey($"{prefix}{id:N}")))
        {
            // the transaction that wrote the row may still hold it for a moment
            while (transaction.Delete(SystemSpaces.Schema, key) is { Outcome: WriteOutcome.MustWait, Wait: { } wait })
            {
                await wait.ConfigureAwait(false);
            }
        }

        transaction.EndStatement();
        return transaction.Commit();
    }
}
