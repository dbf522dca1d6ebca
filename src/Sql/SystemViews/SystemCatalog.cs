namespace Picodata.Sql.SystemViews;

/// <summary>Makes the rows of one virtual relation.</summary>
internal delegate IEnumerable<Core.Datum[]> RowSourceOfSystem(SystemScan scan);

/// <summary>pg_catalog and information_schema: virtual relations over the catalog model, and their functions.</summary>
public static class SystemCatalog
{
    private static readonly Lazy<IReadOnlyList<VirtualTableDef>> Made = new(Make);
    private static readonly Lazy<bool> Registered = new(() =>
    {
        CatalogFunctions.Register();
        DeparseFunctions.Register();
        IndexProperties.Register();
        SessionFunctions.Register();
        PrivilegeFunctions.Register();
        TypeFunctions.Register();
        RecoveryRows.Register();
        InstanceFunctions.Register();
        MonitoringRows.Register();
        StatementRows.Register();
        TableScript.Register();
        TypeScript.Register();
        PolicyRows.Register();
        RoutineRows.Register();
        AccessLists.Register();
        DumpFunctions.Register();
        KeyPrimaryFunction.Register();
        InformationSchemaFunctions.Register();
        FunctionRegistration.Finish();
        return true;
    });

    /// <summary>All virtual relations; the catalog loader puts them into every snapshot.</summary>
    public static IReadOnlyList<VirtualTableDef> Relations => Made.Value;

    /// <summary>For <see cref="CatalogLoader"/>.</summary>
    internal static CatalogAdditions Additions => new(Relations, ViewQueries.Retype);

    /// <summary>Registers pg_catalog's functions with the function table. May be called more than once; the engine does before its first session.</summary>
    public static void RegisterFunctions() => _ = Registered.Value;

    private static IReadOnlyList<VirtualTableDef> Make()
    {
        var rows = new Dictionary<string, RowSourceOfSystem>();
        RelationRows.AddTo(rows);
        DroppedColumnRows.AddTo(rows);
        IndexRows.AddTo(rows);
        TypeRows.AddTo(rows);
        ServerRows.AddTo(rows);
        SessionRows.AddTo(rows);
        ConvenienceRows.AddTo(rows);
        RecoveryRows.AddTo(rows);
        MonitoringRows.AddTo(rows);
        StatementRows.AddTo(rows);
        InDoubtRows.AddTo(rows);
        PlacementRows.AddTo(rows);
        DirectSessionRows.AddTo(rows);
        PolicyRows.AddTo(rows);
        InformationSchemaRows.AddTo(rows);
        PrivilegeViewRows.AddTo(rows);
        InformationSchemaConstraints.AddTo(rows);
        UserTypeRows.AddTo(rows);
        RoutineRows.AddTo(rows);
        NotationRows.AddTo(rows);
        LargeObjectRows.AddTo(rows);
        TextDependencies.AddTo(rows);
        ExtensionRows.AddTo(rows);
        var relations = new List<VirtualTableDef>();
        Add("pg_catalog", PgCatalogShapes.Text, "", rows, relations);
        Add("pg_catalog", RecoveryRows.Shape, "", rows, relations);
        Add("pg_catalog", MonitoringRows.Shape, "", rows, relations);
        Add("pg_catalog", StatementRows.Shape, "", rows, relations);
        Add("pg_catalog", InDoubtRows.Shape, "", rows, relations);
        Add("pg_catalog", PlacementRows.Shape, "", rows, relations);
        Add("pg_catalog", DirectSessionRows.Shape, "", rows, relations);
        Add("information_schema", InformationSchemaShapes.Text, "information_schema.", rows, relations);
        return relations;
    }

    private static void Add(string schema, string shapes, string prefix, Dictionary<string, RowSourceOfSystem> rows, List<VirtualTableDef> relations)
    {
        foreach (RelationShape shape in RelationShape.Parse(shapes))
        {
            RowSourceOfSystem source = rows.GetValueOrDefault(prefix + shape.Name) ?? (_ => []);
            relations.Add(new VirtualTableDef
            {
                Oid = shape.Oid,
                Schema = schema,
                Name = shape.Name,
                Columns = shape.Columns,
                IsShownAsView = shape.IsView,
                Rows = context => source(new SystemScan(context, shape)),
            });
        }
    }
}
