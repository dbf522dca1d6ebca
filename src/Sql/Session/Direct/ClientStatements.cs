using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Prepares the statements of a rented session's clients, and keeps them for later rounds. Clients with one profile usually run the
/// same statements, but most drivers give them other names on each connection. So they are kept by their texts.
/// </summary>
internal sealed class ClientStatements(SessionCore core, SessionPlans plans, PreparedStatements preparer)
{
    /// <summary>With more, all are let go.</summary>
    private const int MostKept = 64;

    private readonly Dictionary<Key, PreparedStatement> kept = [];

    /// <summary>What the kept statements were prepared with.</summary>
    private (CatalogState? Catalog, PlanCache? Plans) basis;

    /// <summary>The memory of the kept statements, without their plans.</summary>
    public long Bytes { get; private set; }

    /// <summary>Returns null when the text has to be prepared.</summary>
    public PreparedStatement? Find(DirectText text)
    {
        (CatalogState catalog, PlanCache cache) = (core.Transaction.Catalog, plans.Cache);
        if (!ReferenceEquals(basis.Catalog, catalog) || !ReferenceEquals(basis.Plans, cache))
        {
            Clear();
            basis = (catalog, cache);
        }

        return kept.GetValueOrDefault(new Key(text));
    }

    /// <summary>
    /// Call this when <see cref="Find"/> has given null. Refuses the round unless the statement gets the types and columns that the
    /// client relies on.
    /// </summary>
    /// <param name="name">The client's. The session has the statement under it afterwards.</param>
    public async ValueTask<PreparedStatement> PrepareAsync(string name, DirectText text)
    {
        if (plans.Find(text.PlanKey) is null && !BriefPlans.IsBriefCommand(text.Sql))
        {
            await PoolThread.Anew;
        }

        core.Work.Begin(null);
        try
        {
            core.Statements.Remove(name);
            PreparedStatement statement = preparer.Prepare(name, text);
            uint definitions = text.Definitions != 0 && statement.Planned.Plan is { } plan ? DefinitionStamp.Of(plan) : 0;
            core.Refusal!.Require(DirectText.ShapeOf(statement, definitions) == text.Shape, HomeReason.Error);
            if (kept.Count == MostKept)
            {
                Clear();
            }

            statement.Keep(core.Share);
            kept.Add(new Key(text), statement);
            Bytes += statement.Bytes;
            return statement;
        }
        finally
        {
            core.Work.End();
        }
    }

    public void Clear()
    {
        foreach (PreparedStatement statement in kept.Values)
        {
            statement.Release(core.Share);
        }

        kept.Clear();
        Bytes = 0;
    }

    /// <summary>Its hash leaves most of the texts out, because comparing them costs less than hashing them.</summary>
    private readonly record struct Key(DirectText Text)
    {
        public bool Equals(Key other) => Text.Shape == other.Text.Shape && Text.Sql == other.Text.Sql
            && Text.ParameterOids.AsSpan().SequenceEqual(other.Text.ParameterOids);

        public override int GetHashCode() => (int)Text.Shape ^ Text.Sql.Length;
    }
}
