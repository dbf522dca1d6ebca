namespace Picodata.Sql;

/// <summary>The text of a statement, with what its client has said or was told about it.</summary>
/// <param name="ParameterOids">0 where a type is left open; null for the simple protocol.</param>
/// <param name="Shape">The <see cref="ShapeOf"/> that the client relies on; 0 when it was told none.</param>
public sealed record DirectText(string Sql, uint[]? ParameterOids, ulong Shape = 0)
{
    /// <summary>Characters. A longer text is direct only as a Query or an unnamed statement, in the round that brings it.</summary>
    public const int Longest = 64 * 1024;

    private bool? mayAskForDraws, mayPreferReplica;

    public bool IsLong => Sql.Length > Longest;

    /// <summary>What administrators see of it.</summary>
    public string Shown => IsLong ? SessionWork.BeginningOf(Sql) : Sql;

    /// <summary>A cheap test of whether it needs <see cref="DirectDraws.Taken"/>. After a wrong no, it runs at the home.</summary>
    public bool MayAskForDraws => mayAskForDraws ??= Mentions("currval") || Mentions("lastval");

    /// <summary>False when it has no option that could choose a replica.</summary>
    public bool MayPreferReplica => mayPreferReplica ??= Mentions("read_preference");

    /// <summary>It cannot be replaced in a copy, which would keep the <see cref="PlanKey"/>.</summary>
    public string Sql { get; } = Sql;

    /// <inheritdoc cref="Sql"/>
    public uint[]? ParameterOids { get; } = ParameterOids;

    /// <summary>The <see cref="DefinitionStamp"/> that an even shape carries in its upper half; else 0.</summary>
    internal uint Definitions => Shape % 2 == 0 ? (uint)(Shape >> 32) : 0;

    /// <summary>A text with backslashes has a key of its own, because it is in standard form whatever the settings say.</summary>
    internal string PlanKey => field ??= (Sql.Contains('\\') ? "\u0006" : "") + SessionPlans.PlanKeyOf(Sql, ParameterOids ?? []);

    /// <summary>FNV-1a of the types of parameters, and of the names and types of columns. The same in every process; never 0.</summary>
    /// <param name="definitions">The <see cref="DefinitionStamp"/> to include; 0 for none.</param>
    public static ulong ShapeOf(IPreparedStatement statement, uint definitions)
    {
        ulong hash = 14695981039346656037;
        void Add(uint value) => hash = (hash ^ value) * 1099511628211;

        for (int i = 0; i < statement.ParameterTypes.Count; i++)
        {
            Add(statement.ParameterTypes[i].Oid);
        }

        for (int i = 0; i < statement.Columns?.Count; i++)
        {
            Add(statement.Columns[i].Type.Oid);
            foreach (char letter in statement.Columns[i].Name)
            {
                Add(letter);
            }
        }

        return definitions == 0 ? hash | 1 : ((ulong)definitions << 32) | ((uint)hash << 1);
    }

    private bool Mentions(string word) => Sql.Contains(word, StringComparison.OrdinalIgnoreCase);
}
