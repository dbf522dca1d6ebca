using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Storage;

namespace Picodata.Sql.SystemViews;

/// <summary>What a virtual relation's rows are made from, and the objects that clients may see.</summary>
internal sealed class SystemScan(VirtualScanContext context, RelationShape shape)
{
    private IReadOnlyDictionary<uint, string>? _roleNames;

    public CatalogSnapshot Catalog => context.Catalog;

    public Storage.Transaction Transaction => context.Transaction;

    /// <summary>A session that offers only the catalog leaves the statement to the home.</summary>
    public ISystemAccess Session { get; } =
        context.Session as ISystemAccess ?? (context.Session as ISessionCatalog)?.Evaluation!.System() ?? new NoSession(context);

    public Visibility Visible => field ??= new Visibility(Session);

    public string Database => context.DatabaseName;

    public long Now => context.Now;

    public RowBuilder Row() => new(shape);

    /// <summary>False when the query wants no row with this value in a column. Such rows need not be made.</summary>
    public bool Wants(string column, Datum value) => context.MayPass?.Invoke(shape.Ordinal(column), value) != false;

    /// <summary>Tables of users and of the system, in order of their oids.</summary>
    public IEnumerable<TableDef> Tables() => Catalog.Relations.OfType<TableDef>().OrderBy(table => table.Oid);

    public IEnumerable<ViewDef> Views() => Catalog.Relations.OfType<ViewDef>().OrderBy(view => view.Oid);

    /// <summary>Sequences, without those that number hidden row ids.</summary>
    public IEnumerable<SequenceDef> Sequences() =>
        Catalog.Relations.OfType<SequenceDef>().Where(sequence => !NumbersHidden(sequence)).OrderBy(sequence => sequence.Oid);

    public IEnumerable<VirtualTableDef> VirtualTables() => Catalog.Relations.OfType<VirtualTableDef>().OrderBy(table => table.Oid);

    /// <summary>True for the sequence of a hidden row id.</summary>
    public bool NumbersHidden(SequenceDef sequence) => sequence.OwnerColumnIn(Catalog) is { IsHidden: true };

    /// <summary>Columns that clients may see.</summary>
    public static IEnumerable<ColumnDef> ColumnsOf(Relation relation) => relation.Columns.Where(column => !column.IsHidden);

    /// <summary>Attribute number of a column: its place plus one.</summary>
    public static int NumberOf(Relation relation, ColumnDef column)
    {
        for (int i = 0; i < relation.Columns.Count; i++)
        {
            if (ReferenceEquals(relation.Columns[i], column))
            {
                return i + 1;
            }
        }

        return 0;
    }

    /// <summary>Oid of the schema that clients see a relation in: system tables stand in pg_catalog, out of the users' lists.</summary>
    public static uint NamespaceOf(Relation relation) => relation.SchemaOid;

    /// <summary>pg_type.typcollation and attcollation: default for text, C for name.</summary>
    public static uint CollationOf(SqlType type)
    {
        SqlType element = type.Element ?? type;
        return element.Name switch
        {
            "text" or "varchar" or "bpchar" or "citext" => 100,
            "name" => 950,
            _ => 0,
        };
    }

    /// <summary>A default that clients are shown: identity columns have none.</summary>
    public static string? DefaultOf(ColumnDef column) => column switch
    {
        { Identity: not IdentityKind.None } => null,
        { DefaultText: { } text } when text.Split('\'') is ["nextval(", _, ")"] => text[..^1] + "::regclass)",
        { DefaultText: { } text } when text.Equals("null", StringComparison.OrdinalIgnoreCase) => null,

        // pg_get_expr does not know the column, so a bare literal takes its type along
        { DefaultText: ['\'', .., '\''] text } when Parsing.SqlParser.ParseExpression(text) is Parsing.LiteralExpr =>
            $"{text}::{(UserType.Of(column.Type) is { } own ? own.QualifiedName + (column.Type.IsArray ? "[]" : "") : TypeModifier.Format(column.Type.Oid, -1))}",
        _ => column.DefaultText ?? column.GeneratedText,
    };

    /// <summary>A stored expression as pg_get_expr prints it; null for null.</summary>
    public string? Printed(string? text, Relation relation) =>
        text is not null && Session.Evaluation is { } evaluation ? ExpressionText.Print(Catalog.Shown(text), relation as TableDef, evaluation) : text;

    /// <summary>Type and bounds as clients are told them. The sequence of an identity column is described by the column's type, and widens with it.</summary>
    public (SqlType Type, long Minimum, long Maximum) Described(SequenceDef sequence)
    {
        if (sequence.OwnerColumnIn(Catalog) is not { Identity: not IdentityKind.None, Type: { IsInteger: true } type })
        {
            return (sequence.Type, sequence.Minimum, sequence.Maximum);
        }

        long most = SequenceNotes.Most(type);
        (long minimum, long maximum) = (sequence.Minimum == long.MinValue ? ~most : sequence.Minimum, sequence.Maximum == long.MaxValue ? most : sequence.Maximum);
        return SequenceNotes.Fits(type, Math.Min(minimum, sequence.Start), Math.Max(maximum, sequence.Start)) ? (type, minimum, maximum) : (sequence.Type, sequence.Minimum, sequence.Maximum);
    }

    public string RoleName(uint id)
    {
        _roleNames ??= Session.Roles.ToDictionary(role => role.Id, role => role.Name);
        return _roleNames.GetValueOrDefault(id) ?? "admin";
    }

    /// <summary>Rows of a table as the statement sees them, estimated.</summary>
    public long RowsOf(TableDef table) => Session.EstimateRows(table);

    private sealed class NoSession(VirtualScanContext context) : ISystemAccess
    {
        public CatalogSnapshot Catalog => context.Catalog;

        public Transaction? Transaction => context.Transaction;

        public string User => context.UserName;

        public string Database => context.DatabaseName;

        public IReadOnlyCollection<RoleEntry> Roles => [];

        public IReadOnlyCollection<SettingEntry> Settings => [];

        public IReadOnlyCollection<SessionEntry> Sessions => [];

        public IReadOnlyCollection<PreparedEntry> PreparedStatements => [];

        public AdvisoryLocks AdvisoryLocks { get; } = new();

        public bool CancelSession(int processId) => false;

        public bool TerminateSession(int processId) => false;
    }
}
