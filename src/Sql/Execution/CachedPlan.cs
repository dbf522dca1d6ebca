using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Execution;

/// <summary>
/// A statement that was bound, planned and compiled against one catalog. Immutable but for its counters; shared by sessions.
/// </summary>
internal sealed class CachedPlan
{
    private int uses;

    public required BoundStatement Bound { get; init; }

    public required ExecutablePlan Plan { get; init; }

    public required CatalogState Catalog { get; init; }

    /// <summary>The statement that it was made of.</summary>
    public required Statement Statement { get; init; }

    /// <summary>What it was bound with.</summary>
    public required PlanSettings Settings { get; init; }

    public required IReadOnlyList<ResultColumn>? Columns { get; init; }

    public required PlannedSizes Sizes { get; init; }

    /// <summary>What its estimates rest on.</summary>
    public TableStatistics[] Statistics { get; init; } = [];

    public bool HasOldStatistics => Array.Exists(Statistics, table => table.IsOutdated);

    /// <summary>The table that it writes, when its rows are the cluster's (<see cref="IClusterRows"/>).</summary>
    public required TableDef? ClusterTable { get; init; }

    /// <summary>Runs in microseconds whatever the tables hold (<see cref="BriefPlans"/>).</summary>
    public required bool IsBrief { get; init; }

    /// <summary>What it does with tables that may be spread; null when there are none.</summary>
    public required SpreadAccesses? SpreadAccesses { get; init; }

    /// <summary>Null when it needs the home's rows, or those of several replicasets.</summary>
    public KeyedPlan? Keyed { get; init; }

    /// <summary>Why it has no <see cref="Keyed"/>.</summary>
    public HomeObstacle? Obstacle { get; init; }

    public DirectBackoff Backoff => field ??= new DirectBackoff();

    /// <summary>For whom it was made, where policies of tables were asked for; null when it is everybody's.</summary>
    public RowPolicies? Reader { get; init; }

    /// <summary>It has a literal such as <c>'now'</c>, so no later statement may use it.</summary>
    public bool IsOfMoment => Moment is not null;

    /// <summary>The transaction's timestamp that such a literal has got.</summary>
    public long? Moment { get; init; }

    /// <summary>True when its literals would get the same values now.</summary>
    public bool HasLiteralsOf(TypeContext types) =>
        Settings.Literals.AreThoseOf(types) && (Moment is null || Moment == types.TransactionTimestamp);

    /// <summary>Another user needs another one.</summary>
    public bool IsPersonal { get; init; }

    /// <summary>A table whose policies leave out rows, or null.</summary>
    public TableDef? Guarded { get; init; }

    /// <summary>With constants in place of its parameters an index might serve it.</summary>
    public bool WantsConstants { get; init; }

    /// <summary>It calls stored functions, or writes a table with triggers.</summary>
    public bool CallsRoutines { get; init; }

    /// <summary>It calls a volatile stored function, which may write.</summary>
    public bool CallsWriters { get; init; }

    /// <summary>The global tables with foreign keys to them, in which it may lock rows against new children.</summary>
    public uint[] LockedParents { get; init; } = [];

    /// <summary>Of all tables that it names.</summary>
    public uint[] Spaces => field ??= [.. Sizes.Spaces];

    /// <summary>Of the tables whose rows it writes or locks.</summary>
    public uint[] LockedSpaces => field ??= [.. Bound.AllAccesses.Where(
        access => access.Writes || access.Locks).Select(access => access.Relation).OfType<TableDef>().Select(table => table.SpaceId)];

    /// <summary>It changes rows of a user's global table.</summary>
    public bool WritesGlobalTable { get; init; }

    /// <summary>Which tag its completion has.</summary>
    public string Tag => Bound switch
    {
        BoundInsert => "INSERT 0 ",
        BoundUpdate => "UPDATE ",
        BoundDelete => "DELETE ",
        BoundMerge => "MERGE ",
        _ => "SELECT ",
    };

    public required PlanMemory Memory { get; init; }

    public IReadOnlyList<SqlType> ParameterTypes => Bound.ParameterTypes;

    /// <summary>It shows somebody what he may see, as users and rights are now.</summary>
    public bool IsFor(RowPolicies reader) =>
        Reader is null || (ReferenceEquals(Reader.Users, reader.Users) && (!IsPersonal || Reader.Actor == reader.Actor));

    /// <summary>True when another catalog has the same search path, and defines the plan's tables and views as its own did.</summary>
    public bool HasSameRelationsIn(CatalogState other) =>
        Catalog.Catalog.Path.Key == other.Catalog.Path.Key
            && Bound.Accesses.All(access => (access.Relation, other.Catalog.FindRelation(access.Relation.Oid)) switch
        {
            (TableDef before, TableDef now) => ReferenceEquals(before.Space, now.Space),
            (ViewDef before, ViewDef now) => before.Text == now.Text,
            (_, var now) => now is not null,
        });

    /// <summary>
    /// True when tables have grown, shrunk, changed or moved so much that another plan may be better. Looks at sizes only now and then,
    /// for it is asked on
    /// every execution.
    /// </summary>
    public bool IsStale()
    {
        if (SpreadAccesses is { IsStale: true })
        {
            return true;
        }

        int count = Interlocked.Increment(ref uses);
        if ((count & (count - 1)) != 0 && (count & 1023) != 0)
        {
            return false;
        }

        return Sizes.HaveChanged || HasOldStatistics;
    }
}
