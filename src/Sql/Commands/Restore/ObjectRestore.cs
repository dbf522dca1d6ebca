using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>
/// The cluster's side of the restore of tables, schemas or a database (docs/internals/restore-objects.md).
///
/// O1 Rows go into staged tables in the session's temporary schema. If the session ends early, the engine drops them.
/// O2 One transaction writes all definitions and gives the staged spaces their names: users see everything or nothing.
/// O3 No existing object is replaced. Only an undrop adds parts to existing tables.
/// O4 Whatever does not come back as it was is named in a line of the kind <see cref="RestoreLine.LeftOut"/>.
/// </summary>
internal sealed class ObjectRestore : IDisposable
{
    private readonly ObjectRequest request;
    private readonly PastCatalog past;

    public ObjectRestore(ReadOnlyMemory<byte> encoded, IInstance engine)
    {
        try
        {
            var reader = new MsgPackReader(encoded.Span);
            request = ObjectRequest.Read(ref reader);
            past = PastCatalog.Read(ref reader, engine.Tiers);
        }
        catch (Exception wrong) when (wrong is InvalidDataException or FormatException or CorruptionException)
        {
            throw new DbException(SqlStates.BadCopyFileFormat, $"the request of a restore cannot be read: {wrong.Message}");
        }
    }

    /// <summary>Creates an empty space for each table. Returns them by the spaces of the past.</summary>
    /// <param name="isPlan">The spaces get no rows, so no tier or replicaset is claimed for them.</param>
    public Dictionary<uint, uint> Stage(DdlContext context, bool isPlan)
    {
        RestoreRoots roots = Roots(context);
        roots.Include(LostMaterializedViews.Find(roots, context.Catalog));
        return StagedTables.Create(context, roots, getsRows: !isPlan);
    }

    public RestoreLine[] Finish(DdlContext context, IReadOnlyDictionary<uint, uint> staged)
    {
        RestoreRoots roots = Roots(context);
        roots.Include(staged.Keys.Select(space => roots.Find(CatalogOids.Table(space))!).Where(table => !roots.Has(table.Oid)));
        TableDef[] away = [.. staged.Values.Select(context.Catalog.FindTableBySpace).OfType<TableDef>().Where(context.IsSpread)];
        var report = new RestoreReport();
        var places = new Relocation(past, roots.Database, followsTables: request.Wishes[0].From.Table is null);
        var plan = new ObjectPlan(context, roots, places, report);
        plan.Make(staged);
        HashSet<(string, string)> older = context.Catalog.Namespaces.FindDatabase(plan.Database) is null
            ? [] : [.. Texts(context, plan).Select(Key)];
        var rights = new RestoredRights(context, places, report, request.Requester);
        new ObjectWriter(context, places, rights, report).Write();
        new LinkedParts(context, places, rights, report).Write(plan.LostParts);
        rights.WriteLargeObjects();
        rights.WritePrivileges();
        context.Reload();
        StagedTables.RequireFinalPlaces(context, away);
        NameBrokenTexts(context, Texts(context, plan).Where(text => !older.Contains(Key(text))), report);
        NameMissing(context, places, report);
        past.UnknownKeys().ForEach(key => report.LeaveOut($"the catalog's row {key}: this version does not know its kind"));
        return report.Lines;
    }

    public void Dispose() => past.Dispose();

    private static (string, string) Key(StoredText text) => (text.What, text.Text);

    private static IEnumerable<StoredText> Texts(DdlContext context, ObjectPlan plan)
    {
        context.Visit(plan.Database);
        return StoredText.All(context);
    }

    /// <summary>A text is only bound here. Nothing in it is evaluated.</summary>
    private static void NameBrokenTexts(DdlContext context, IEnumerable<StoredText> texts, RestoreReport report)
    {
        var names = context.Evaluation.Types.Names;
        context.Evaluation.Types.Names = new CatalogNames(context.Catalog);
        try
        {
            foreach (StoredText text in texts)
            {
                try
                {
                    text.Bind(context.BinderOfTexts());
                }
                catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
                {
                    report.LeaveOut($"{text.What} is restored, but fails when it is used: {error.Message}");
                }
            }
        }
        finally
        {
            context.Evaluation.Types.Names = names;
        }
    }

    /// <summary>Each step checks the requester again, because rights can change while the rows are loaded.</summary>
    private RestoreRoots Roots(DdlContext context)
    {
        if (request.Requester is { } user)
        {
            context.Reload();
            var requester = new RestoreRequester(context.State, user);
            requester.RequireSource(past.State, request.Wishes[0].From.Database);
            requester.RequireTarget(request.Wishes[0].To.Database);
        }

        return new RestoreRoots(past, request);
    }

    /// <summary>K2 of <see cref="CatalogKind"/>: an object that was neither written nor named is named now.</summary>
    private void NameMissing(DdlContext context, Relocation places, RestoreReport report)
    {
        Dictionary<(CatalogKind, uint), int> present = CatalogListing.Of(context.State).CountBy(one => (one.Kind, one.Oid)).ToDictionary();
        IEnumerable<CatalogObject> wanted = past.Objects.Where(one => places.IsRestored(one.Oid) && !report.HasLeftOut(one));
        foreach (IGrouping<(CatalogKind Kind, uint Oid), CatalogObject> group in wanted.GroupBy(one => (one.Kind, one.Oid)))
        {
            if (group.Count() - present.GetValueOrDefault((group.Key.Kind, places.Oid(group.Key.Oid))) is > 0 and var missing)
            {
                report.LeaveOut($"{missing} of these: {string.Join(", ", group)}");
            }
        }
    }
}

/// <summary>Collects the answer to RESTORE PLAN and RESTORE FINISH.</summary>
internal sealed class RestoreReport
{
    private readonly List<RestoreLine> lines = [];
    private readonly HashSet<CatalogObject> leftOut = new(ReferenceEqualityComparer.Instance);

    public RestoreLine[] Lines => [.. lines.Distinct()];

    public void Add(RestoreLine line) => lines.Add(line);

    public void Note(string text) => Add(new RestoreLine(RestoreLine.Note, text));

    public void LeaveOut(string text) => Add(new RestoreLine(RestoreLine.LeftOut, text));

    public void LeaveOut(CatalogObject one, string reason)
    {
        leftOut.Add(one);
        LeaveOut($"{one}: {reason}");
    }

    public bool HasLeftOut(CatalogObject one) => leftOut.Contains(one);
}
