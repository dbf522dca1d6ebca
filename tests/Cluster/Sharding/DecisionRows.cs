using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

internal static class DecisionRows
{
    public static bool AreIn(Database database)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        using IndexCursor rows = transaction.OpenCursor(SystemSpaces.Schema, 0, KeyRange.All, descending: false);
        while (rows.MoveNext())
        {
            if (rows.Current.IndexOf("pico:decided:"u8) >= 0)
            {
                return true;
            }
        }

        return false;
    }
}
