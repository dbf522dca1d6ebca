using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>
/// Reads the portals that a round leaves open to their ends, so that the block can carry their rows (docs/internals/direct.md).
/// The client may never fetch these rows. So computing them must have no effect, and an error in them leaves the round to the home.
/// </summary>
internal sealed class PortalReader(ISqlSession session, Portals portals, BlockPortals carried, RoundRefusal refusal, RoundWatch watch)
{
    /// <summary>The rows count in no session's memory.</summary>
    private const int MostBytes = 64 * 1024;

    public async ValueTask ReadAheadAsync()
    {
        // The running portal comes first. Any other statement would store all its rows, however many they are.
        Portal[] open = [.. portals.All.Where(portal => portal is { State: not PortalState.Done, IsCarried: false })];
        foreach (Portal portal in open.OrderBy(portal => portal.Open is null))
        {
            refusal.Require(HasNoEffects(portal), HomeReason.Command);
            if (portal.Statement.Planned.Plan is { IsBrief: false })
            {
                watch.Limit();
            }

            var rest = new Rest([.. portal.Columns!.Select(column => column.Type)], refusal);
            await session.ExecuteAsync(portal, maxRows: 0, rest, default).ConfigureAwait(false);
            carried.Restore(BlockPortals.HeadOf(portal) with { RowCount = rest.Count, Rows = rest.Bytes }, portal.Stamp, "");
        }
    }

    /// <summary>A statement writes and locks all its rows when it starts. Only its volatile functions can act later.</summary>
    private static bool HasNoEffects(Portal portal) => portal switch
    {
        { Columns: null } or { IsCursor: true } => false,
        { Open.Plan: { } plan } => plan.Plan.IsWrite || HasOneRowAtMost(plan.Plan.Root) || !IsVolatile(plan),
        { State: PortalState.Running } => true,
        _ => portal.Statement.Planned.Plan is { Bound: BoundQuery, LockedSpaces: [] } plan && !IsVolatile(plan),
    };

    private static bool IsVolatile(CachedPlan plan) => plan.CallsWriters || Conditions.IsVolatile((BoundQuery)plan.Bound);

    private static bool HasOneRowAtMost(PlanNode root) => ((root as ProjectNode)?.Input ?? root) is OneRowNode or PointGetNode;

    /// <summary>Encodes the remaining rows of one portal.</summary>
    private sealed class Rest(SqlType[] types, RoundRefusal refusal) : IgnoredOutput
    {
        private MsgPackWriter? rows;

        public int Count { get; private set; }

        public ReadOnlyMemory<byte> Bytes => rows?.ToArray();

        public override void Notice(Notice notice) => throw refusal.Refuse(HomeReason.Command);

        public override void Row(ReadOnlySpan<Datum> values)
        {
            refusal.Require(Count++ > 0 || Array.TrueForAll(types, Fragment.CanCarry), HomeReason.Command);
            Fragment.WriteRow(values, types, rows ??= new MsgPackWriter());
            refusal.Require(rows.WrittenMemory.Length <= MostBytes, HomeReason.TooLong);
        }
    }
}
