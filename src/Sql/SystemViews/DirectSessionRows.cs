using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>The view <c>_pico_direct_session</c>: the sessions whose running or last statement is direct.</summary>
internal static class DirectSessionRows
{
    public const string Shape = """
        13322 v _pico_direct_session
         pid int4!, instance text!, replicaset text
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) => rows["_pico_direct_session"] = Rows;

    private static IEnumerable<Datum[]> Rows(SystemScan scan) => scan.Session.Activity
        .Where(session => session.Direct is not null)
        .OrderBy(session => session.ProcessId)
        .Select(session => scan.Row()
            .Set("pid", session.ProcessId)
            .Set("instance", session.Direct!.Value.Instance)
            .Set("replicaset", session.Direct.Value.Replicaset)
            .Done());
}
