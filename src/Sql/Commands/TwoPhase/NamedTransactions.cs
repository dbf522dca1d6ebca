using Picodata.Core;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>A prepared transaction as long as it holds its locks.</summary>
/// <param name="Holder">Has the locks of rows and tables, and nothing else.</param>
/// <param name="HolderId">Stands for a process id where advisory locks are kept; negative.</param>
internal sealed record NamedTransaction(NamedRecord Record, Transaction Holder, int HolderId)
{
    /// <summary>A session prepares or ends it at this moment.</summary>
    public bool IsBusy { get; set; }

    /// <summary>Spaces of its tables whose rows a restore has yet to bring. They are not locked until then.</summary>
    public IReadOnlySet<uint> Awaited { get; set; } = new HashSet<uint>();
}

/// <summary>
/// The prepared transactions of the engine where sessions write (docs/internals/transactions.md). Thread-safe.
///
/// 1. Every <see cref="NamedRecord"/> has its locks: from before it is written, or from before the engine's first session, until its deletion is acknowledged.
/// 2. Only the session that has made one busy writes or deletes its rows.
/// </summary>
internal sealed class NamedTransactions(Database database, AdvisoryLocks advisory, Functions.TransactionIds ids)
{
    public const string LimitParameter = SystemParameter.MostPreparedTransactions;

    private readonly Lock gate = new();
    private readonly Dictionary<string, NamedTransaction> byName = new(StringComparer.Ordinal);
    private int lastHolderId;

    public bool IsEmpty
    {
        get
        {
            lock (gate)
            {
                return byName.Count == 0;
            }
        }
    }

    public NamedTransaction[] All
    {
        get
        {
            lock (gate)
            {
                return [.. byName.Values];
            }
        }
    }

    /// <summary>Takes the locks of those that earlier engines have left. Before the first session.</summary>
    public void TakeUp(CatalogState state)
    {
        using Transaction look = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        lock (gate)
        {
            foreach (NamedRecord record in NamedRecord.All(look))
            {
                var named = new NamedTransaction(record, database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false), --lastHolderId);
                byName.Add(record.Name, named);
                TakeLocks(named, look, state, static _ => true);
                record.TakeAdvisory(record.Read(look, NamedRecord.Advisory).Span, advisory, named.HolderId);
            }
        }
    }

    /// <summary>True while one of them lacks its locks on a table that waits for rows.</summary>
    public bool LackLocks
    {
        get
        {
            lock (gate)
            {
                return byName.Values.Any(named => named.Awaited.Count > 0);
            }
        }
    }

    /// <summary>Locks the tables that have got their rows from a restore, before any statement is planned by this catalog.</summary>
    public void Follow(CatalogState state)
    {
        lock (gate)
        {
            foreach (NamedTransaction named in byName.Values.Where(named => named.Awaited.Any(space => !AwaitsRows(state, space))))
            {
                using Transaction look = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
                TakeLocks(named, look, state, named.Awaited.Contains);
            }
        }
    }

    /// <summary>Adds one that is busy; 42710, 53200.</summary>
    /// <param name="most">How many there may be.</param>
    public NamedTransaction Add(NamedRecord record, Transaction holder, long most)
    {
        lock (gate)
        {
            if (byName.ContainsKey(record.Name))
            {
                throw new DbException(SqlStates.DuplicateObject, $"transaction identifier \"{record.Name}\" is already in use");
            }

            if (byName.Count >= most)
            {
                throw new DbException(SqlStates.OutOfMemory, "maximum number of prepared transactions reached", hint: $"Increase {LimitParameter} (currently {most}).");
            }

            return byName[record.Name] = new NamedTransaction(record, holder, --lastHolderId) { IsBusy = true };
        }
    }

    /// <summary>42704 when there is none.</summary>
    public NamedTransaction Find(string name)
    {
        lock (gate)
        {
            return byName.GetValueOrDefault(name) ?? throw NoSuch(name);
        }
    }

    /// <summary>Makes one busy; 55000 when it is, 42704 when it has ended meanwhile.</summary>
    public void Take(NamedTransaction named)
    {
        lock (gate)
        {
            if (!ReferenceEquals(Find(named.Record.Name), named) || named.IsBusy)
            {
                throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"prepared transaction with identifier \"{named.Record.Name}\" is busy");
            }

            named.IsBusy = true;
        }
    }

    /// <summary>It is prepared, and anybody may end it.</summary>
    public void Leave(NamedTransaction named)
    {
        lock (gate)
        {
            named.IsBusy = false;
        }
    }

    /// <summary>Frees the name and the locks of one that has no rows.</summary>
    public void End(NamedTransaction named, bool wasCommitted)
    {
        lock (gate)
        {
            if (!byName.Remove(named.Record.Name))
            {
                return;
            }
        }

        named.Holder.EndKept(wasCommitted);
        ids.EndPrepared(named.Record.Xid, wasCommitted);
        advisory.ReleaseTransaction(named.HolderId, since: 0);
    }

    /// <summary>The engine closes: the locks go, the rows stay.</summary>
    public void Close() => Array.ForEach(All, named => End(named, wasCommitted: false));

    /// <summary>Name of one that holds the lock for which somebody waits; null when none does.</summary>
    public string? Holding(Task wait) => Array.Find(All, named => named.Holder.HoldsUp(wait))?.Record.Name;

    public static DbException NoSuch(string name) => new(SqlStates.UndefinedObject, $"prepared transaction with identifier \"{name}\" does not exist");

    private static bool AwaitsRows(CatalogState state, uint space) =>
        state.ExtrasOf(space).AwaitedBackup is not null
        || state.ExtrasOf(space).Comment?.StartsWith(WaitingTables.AwaitsRowsMark, StringComparison.Ordinal) == true;

    private static void TakeLocks(NamedTransaction named, Transaction look, CatalogState state, Predicate<uint> isMissing)
    {
        var awaited = new HashSet<uint>();
        named.Holder.TakeLocks(named.Record.Read(look, NamedRecord.Locks).Span, space =>
        {
            if (isMissing(space) && AwaitsRows(state, space))
            {
                awaited.Add(space);
                return false;
            }

            return isMissing(space);
        });
        if (named.Record.IsSerializable)
        {
            named.Holder.AssumeCertified();
        }

        named.Awaited = awaited;
    }
}
