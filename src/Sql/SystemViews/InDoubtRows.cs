using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>A prepared part of a transaction that waits for its decider: a row of <c>_pico_in_doubt</c>.</summary>
/// <param name="Places">All replicasets that have a part; null when the part does not know them.</param>
public sealed record PartInDoubt(
    Guid Transaction, string Replicaset, string Decider, IReadOnlyList<string>? Places, TimeSpan Age, IReadOnlyList<string> Tables);

/// <summary>The view <c>_pico_in_doubt</c> (docs/operate/lost-replicaset.md).</summary>
internal static class InDoubtRows
{
    public const string Shape = """
        13320 v _pico_in_doubt
         transaction_id text!, replicaset text!, decider text!, places text[], age_seconds float8!, tables text[]!
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows) => rows["_pico_in_doubt"] = scan =>
        (scan.Session.Evaluation is { } context ? context.FindFeature<IClusterFacts>()?.InDoubt(context.Cancel) ?? [] : [])
            .Select(part => Row(scan, part));

    private static Datum[] Row(SystemScan scan, PartInDoubt part)
    {
        RowBuilder row = scan.Row()
            .Set("transaction_id", $"{part.Transaction}")
            .Set("replicaset", part.Replicaset)
            .Set("decider", part.Decider)
            .Set("age_seconds", part.Age.TotalSeconds)
            .SetArray("tables", part.Tables);
        return (part.Places is null ? row : row.SetArray("places", part.Places)).Done();
    }
}
