using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Turns a session's portals into <see cref="CarriedPortal"/>s, and back.</summary>
internal sealed class BlockPortals(Portals portals, SessionTransaction transaction, EvaluationContext evaluation)
{
    /// <summary>They count in no session's memory.</summary>
    private const int MostPortals = 8;

    /// <inheritdoc cref="Portals.HasUnfinished"/>
    public bool HasUnfinished => portals.HasUnfinished;

    /// <summary>Describes a portal whose statement has ended, without rows and savepoints.</summary>
    public static CarriedPortal HeadOf(Portal portal) => new(portal.Name, 0, portal.Tag, portal.Affected, IsDone: false)
    {
        Columns = portal.Columns?.Select(column => new CarriedColumn(
            column.Name, column.Type.Oid, column.TypeModifier, column.TableOid, column.ColumnNumber, column.IsOutdated)).ToArray(),
        Formats = portal.ResultFormats,
    };

    /// <summary>Opens a portal, in place of any other of its name. Throws if this instance does not know one of its types.</summary>
    /// <param name="stamp">As <see cref="Portal.Stamp"/>.</param>
    /// <param name="text">What pg_stat_activity shows while its rows are fetched.</param>
    public void Restore(CarriedPortal carried, long stamp, string text)
    {
        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        ResultColumn[]? columns = carried.Columns?.Select(column => new ResultColumn(
            column.Name, catalog.FindType(column.TypeOid) ?? throw ResultColumn.TypeChanged(), column.TypeModifier,
            column.TableOid, column.Number)
        {
            IsOutdated = column.IsOutdated,
        }).ToArray();
        var fetch = new PlannedStatement(new FetchStatement(carried.Name, FetchDirection.ForwardAll, 0, IsMove: false), [], null);
        var portal = new Portal(carried.Name, new PreparedStatement("", text, fetch) { Columns = columns }, [], carried.Formats)
        {
            Stamp = stamp,
            State = carried.IsDone ? PortalState.Done : PortalState.Running,
            Tag = carried.Tag,
            Affected = carried.Affected,
        };
        portals.AddCarried(portal, new CarriedRows(carried, Array.ConvertAll(columns ?? [], column => column.Type), evaluation));
    }

    /// <summary>The portals that a client could still use. Null when there are too many, or the statement of one has not ended.</summary>
    public List<CarriedPortal>? TryDescribe()
    {
        var described = new List<CarriedPortal>();
        foreach (Portal portal in portals.All.Where(portal => portal is not { Name: "", State: PortalState.Done }))
        {
            bool isDone = portal.State == PortalState.Done;
            if (((portal.Kept as CarriedRows)?.After(portal.At) ?? (isDone ? HeadOf(portal) : null)) is not { } carried)
            {
                return null;
            }

            int savepoints = transaction.Savepoints.Count(savepoint => savepoint.Stamp <= portal.Stamp);
            described.Add(carried with { Savepoints = savepoints, Affected = portal.Affected, IsDone = isDone });
        }

        return described.Count <= MostPortals ? described : null;
    }
}
