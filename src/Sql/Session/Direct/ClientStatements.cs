using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Prepares the statements of a rented session's clients, and keeps them for later rounds. Clients with one profile usually run the
/// same statements.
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

    /// <summary>
    /// Gives the session a statement under its client's name. Refuses the round unless it gets the types and columns that the client
    /// relies on.
    /// </summary>
    public ValueTask<PreparedStatement> AddAsync(string name, DirectText text)
    {
        if (!ReferenceEquals(basis.Catalog, core.Transaction.Catalog) || !ReferenceEquals(basis.Plans, plans.Cache))
        {
            Clear();
            basis = (core.Transaction.Catalog, plans.Cache);
        }

        if (!kept.TryGetValue(new Key(name, text), out PreparedStatement? statement))
        {
            return PrepareAsync(name, text);
        }

        // A DO block is planned when it first runs, and would keep that moment's value of a literal such as 'now'.
        if (statement.Block?.Statements.Exists(step => step.Plan is { IsOfMoment: true }) == true)
        {
            Clear();
            return PrepareAsync(name, text);
        }

        if (core.Statements.Find(name) != statement)
        {
            core.Statements.Put(statement);
        }

        return new(statement);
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

    private async ValueTask<PreparedStatement> PrepareAsync(string name, DirectText text)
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
            kept.Add(new Key(name, text), statement);
            Bytes += statement.Bytes;
            return statement;
        }
        finally
        {
            core.Work.End();
        }
    }

    /// <summary>Its hash leaves most of the texts out, because comparing them costs less than hashing them.</summary>
    private readonly record struct Key(string Name, DirectText Text)
    {
        public bool Equals(Key other) => Name == other.Name && Text.Shape == other.Text.Shape && Text.Sql == other.Text.Sql
            && Text.ParameterOids.AsSpan().SequenceEqual(other.Text.ParameterOids);

        public override int GetHashCode() => (int)Text.Shape ^ Text.Sql.Length ^ (Name is [.., var last] ? last << 16 : 0);
    }
}
