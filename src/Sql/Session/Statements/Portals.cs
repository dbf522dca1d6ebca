using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>The portals and cursors of a session, by name.</summary>
internal sealed class Portals(
    SessionTransaction transaction, EvaluationContext evaluation, StatementFrame frame, SqlStripe counts, MemoryShare memory)
{
    private readonly Dictionary<string, Portal> byName = new(StringComparer.Ordinal);

    public int Count => byName.Count;

    public IEnumerable<Portal> All => byName.Values;

    /// <summary>True when the statement of a portal is open and may return more rows.</summary>
    public bool HasRunning => frame.Running is not null;

    /// <summary>True when a client could still use a portal: it has a name, or has not run to its end.</summary>
    public bool HasUnfinished => byName.Count > (byName.GetValueOrDefault("") is { State: PortalState.Done } ? 1 : 0);

    public bool HasCursors => HasUnfinished && All.Any(static portal => portal.IsCursor);

    public bool Contains(string name) => byName.ContainsKey(name);

    public Portal? TryFind(string name) => byName.GetValueOrDefault(name);

    /// <summary>An error closes the portal that was running. Its client then learns that the transaction has failed.</summary>
    public Portal Find(string name) => byName.GetValueOrDefault(name) ?? throw (transaction.IsFailed && name.Length > 0
        ? TransactionControl.Aborted(transaction)
        : new DbException(SqlStates.InvalidCursorName, $"portal \"{name}\" does not exist"));

    public Portal FindCursor(string name) =>
        TryFindCursor(name) ?? throw new DbException(SqlStates.InvalidCursorName, $"cursor \"{name}\" does not exist");

    /// <summary>A rented session knows only the cursors that the functions of its round have opened.</summary>
    public Portal? TryFindCursor(string name)
    {
        Portal? found = TryFind(name);
        evaluation.RequireHome(when: found is not { IsCursor: true });
        return found;
    }

    /// <inheritdoc cref="ISessionCatalog.CursorKey"/>
    public Datum KeyOf(string cursor, TableDef table, int part)
    {
        Portal found = FindCursor(cursor);
        return CursorKeys.Current(found, table, part, isHeld: found.Stamp < transaction.FirstStamp);
    }

    /// <summary>Throws 53200 if the portal does not fit in the session's memory. The one unnamed portal is not counted.</summary>
    /// <param name="rows">A cursor's rows.</param>
    public void Add(Portal portal, IReadOnlyList<Datum[]>? rows = null)
    {
        try
        {
            if (portal.Name.Length > 0)
            {
                portal.CountIn(memory);
            }

            KeepRows(portal, rows);
        }
        catch (DbException)
        {
            portal.Release();
            throw;
        }

        // A function in a cursor's query can have opened another cursor of this name.
        Close(portal.Name);
        byName[portal.Name] = portal;
        counts.Count(SqlEvent.PortalOpened);
    }

    /// <summary>Adds a portal of a direct block. Its rows are few, and are not counted.</summary>
    public void AddCarried(Portal portal, CarriedRows rows)
    {
        KeepRows(portal, rows);
        Close(portal.Name);
        byName[portal.Name] = portal;
    }

    /// <summary>Gives a portal the rows that the current statement has collected, if it has any.</summary>
    public void KeepRows(Portal portal, IReadOnlyList<Datum[]>? rows)
    {
        if (rows is not null)
        {
            portal.KeepRows(rows, frame.Memory);
        }
    }

    /// <summary>Gives a portal the statement that has started for it. A statement without rows ends at once.</summary>
    public void Attach(Portal portal, OpenStatement open)
    {
        CheckKinds(portal.Columns, open);
        (portal.Tag, portal.Affected) = (open.Plan.Tag, open.AffectedRows);
        if (open.Rows is null)
        {
            open.Complete();
            open.Dispose();
        }
        else
        {
            (portal.Open, frame.Running) = (open, portal);
        }
    }

    /// <inheritdoc/>
    public void Close(string name)
    {
        if (byName.Remove(name, out Portal? portal))
        {
            counts.Count(SqlEvent.PortalClosed, portal.IsCarried ? 0 : 1);
            portal.Release();
            frame.Close(portal);
        }
    }

    public void CloseAll(bool holdToo)
    {
        if (byName.Count == 0)
        {
            return;
        }

        foreach (Portal portal in byName.Values)
        {
            if (holdToo || !(portal.IsHold || portal.IsPinned) || portal.Kept is null)
            {
                Close(portal.Name);
            }
        }
    }

    /// <summary>
    /// Closes what was opened from a <see cref="SessionTransaction.Stamp"/> on, and portals that are in the middle of their statement.
    /// </summary>
    public void CloseSince(long stamp)
    {
        foreach (Portal portal in byName.Values)
        {
            if ((portal.Stamp >= stamp && !portal.IsPinned) || (frame.Call is null && portal is { State: PortalState.Running, Kept: null }))
            {
                Close(portal.Name);
            }
        }
    }

    /// <summary>The portals that a function could fetch from, with their positions.</summary>
    public (Portal Portal, int At)[] Positions() => byName.Count > (byName.GetValueOrDefault("") is { Kept: null } ? 1 : 0)
        ? [.. byName.Values.Where(portal => portal.Kept is not null).Select(portal => (portal, portal.At))]
        : [];

    /// <summary>
    /// Closes the cursors that were opened since <see cref="Positions"/>, and moves the others back. A closed cursor cannot come back, so
    /// one that has taken its name stays.
    /// </summary>
    public void ReturnTo((Portal Portal, int At)[] positions)
    {
        IEnumerable<string> earlier = positions.Select(one => one.Portal.Name);
        foreach (Portal portal in byName.Values.Where(portal => portal.IsCursor).ExceptBy(earlier, portal => portal.Name).ToArray())
        {
            Close(portal.Name);
        }

        foreach ((Portal portal, int at) in positions)
        {
            portal.At = at;
        }
    }

    /// <summary>Marks all portals as done, except cursors WITH HOLD. Those outlive the transaction, with their rows.</summary>
    public void KeepHoldCursors()
    {
        foreach (Portal portal in byName.Values)
        {
            if (!portal.IsHold)
            {
                portal.State = PortalState.Done;
            }
        }
    }

    /// <summary>True when the current transaction has declared a cursor WITH HOLD.</summary>
    public bool HasNewHoldCursors() => byName.Values.Any(portal => portal.IsHold && portal.Stamp >= transaction.FirstStamp);

    /// <summary>
    /// 0A000 when a column was widened between Bind and Execute, so that its sum has another kind than the client was told.
    /// </summary>
    private static void CheckKinds(IReadOnlyList<ResultColumn>? told, OpenStatement open)
    {
        IReadOnlyList<ResultColumn>? now = open.Plan.Columns;
        if (!ReferenceEquals(told, now)
            && !(told ?? []).Select(column => column.Type.Kind).SequenceEqual((now ?? []).Select(column => column.Type.Kind)))
        {
            open.Dispose();
            throw ResultColumn.TypeChanged();
        }
    }
}
