namespace Picodata.Server;

/// <summary>The paragraph of <c>picodata status</c> that tells why buckets do not move. Only the home's primary knows that.</summary>
internal static class MoveObstacles
{
    public const string Procedure = ".proc_move_obstacles";

    private const int MostShown = 10;

    /// <summary>Empty when there is no obstacle.</summary>
    public static string Describe(SqlInRole sql)
    {
        IReadOnlyList<string> all = (sql.Beside as Coordination)?.Obstacles ?? [];
        string more = all.Count > MostShown ? $" and {all.Count - MostShown} more\n" : "";
        return all.Count == 0
            ? "" : $"\n BUCKETS THAT CANNOT MOVE\n\n{string.Concat(all.Take(MostShown).Select(line => $" {line}\n"))}{more}";
    }
}
