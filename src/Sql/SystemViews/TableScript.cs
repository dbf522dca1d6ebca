using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// <c>pico_table_script('accounts', 'accounts_before')</c>: the statements that make a table of the same shape under another name, one a row: columns, keys, checks, indexes, distribution,
/// comments, sequences that columns own. What has the old name at its beginning has the new one there. Indexes of Tarantool's other kinds are left out,
/// and so are checks that are NOT VALID, which the table's own rows may break, and foreign keys, which can be made only when all rows are there.
/// The first name is that of <c>_pico_table</c>; a third argument names another schema than the table's.
/// </summary>
internal sealed class TableScript
{
    private readonly TableDef table;
    private readonly string name;
    private readonly string schema;
    private readonly ISystemAccess session;
    private readonly Dictionary<ColumnDef, SequenceDef> sequences = [];

    private TableScript(TableDef table, string name, string schema, ISystemAccess session)
    {
        this.table = table;
        this.name = name;
        this.schema = schema;
        this.session = session;
        foreach (SequenceDef sequence in session.Catalog.Relations.OfType<SequenceDef>().Where(sequence => sequence.OwnerTableOid == table.Oid))
        {
            if (table.Columns.ElementAtOrDefault(sequence.OwnerColumnNumber - 1) is { IsHidden: false } column)
            {
                sequences[column] = sequence;
            }
        }
    }

    public static void Register()
    {
        foreach (SqlType[] parameters in (SqlType[][])[[SqlType.Text, SqlType.Text], [SqlType.Text, SqlType.Text, SqlType.Text]])
        {
            AddSet("pico_table_script", parameters, [("pico_table_script", SqlType.Text)], static (arguments, context) =>
            {
                string name = arguments[0].AsText;
                TableDef table = context.System().Catalog.Relations.OfType<TableDef>().FirstOrDefault(one => !one.IsSystem && one.StoredName == name)
                    ?? throw new DbException(SqlStates.UndefinedTable, $"there is no table \"{name}\"");
                if (!new Visibility(context.System()).Shows(table, 0))
                {
                    throw AccessGate.Denied(context.System().User, AccessCommand.Select, AccessObject.Of(table));
                }

                var script = new TableScript(table, arguments[1].AsText, arguments.Length > 2 ? arguments[2].AsText : table.Schema, context.System());
                return script.Statements().Select(statement => new[] { Datum.Text(statement) });
            });
        }
    }

    private string InSchema(string relation) => schema == "public" ? Identifiers.Quote(relation) : Identifiers.Qualify(schema, relation);

    private IEnumerable<string> Statements()
    {
        foreach ((ColumnDef column, SequenceDef sequence) in Serials())
        {
            yield return $"CREATE SEQUENCE {InSchema(SequenceOf(column))}{(sequence.Notes.Type is { } type ? $" AS {type.DisplayName}" : "")}{Options(sequence)}";
        }

        yield return Create();
        foreach ((ColumnDef column, _) in Serials())
        {
            yield return $"ALTER SEQUENCE {InSchema(SequenceOf(column))} OWNED BY {InSchema(name)}.{Identifiers.Quote(column.Name)}";
        }

        foreach (TableIndex index in ClientView.IndexesOf(table).Where(index => index is { IsPrimary: false, IsConstraint: false, IsUsable: true }))
        {
            yield return $"CREATE {(index.IsUnique ? "UNIQUE " : "")}INDEX {Identifiers.Quote(Renamed(index.Name))} ON {InSchema(name)} {new IndexText(table, index).Tail}";
        }

        foreach (TableIndex index in table.Indexes.Where(index => index.IsExclusion))
        {
            string constraint = Identifiers.Quote(Renamed(index.Name));
            yield return $"ALTER TABLE {InSchema(name)} ADD CONSTRAINT {constraint} {Deparser.Exclusion(table, index)}";
        }

        foreach (string comment in Comments())
        {
            yield return comment;
        }

        if (table.RowSecurity.IsEnabled)
        {
            // policies name roles, and other tables: without them nobody sees more than was meant
            yield return $"ALTER TABLE {InSchema(name)} ENABLE ROW LEVEL SECURITY";
        }
    }

    /// <summary>Columns that a sequence of their own fills by default; those of identity columns are made with them.</summary>
    private IEnumerable<KeyValuePair<ColumnDef, SequenceDef>> Serials() =>
        sequences.Where(pair => pair.Key.Identity == IdentityKind.None && SequenceDefaults.Fills(pair.Value, pair.Key));

    private string SequenceOf(ColumnDef column) => $"{name}_{column.Name}_seq";

    private string Create()
    {
        IEnumerable<string> parts =
        [
            .. SystemScan.ColumnsOf(table).Select(Column),
            .. ClientView.IndexesOf(table).Where(index => index.IsPrimary || index is { IsConstraint: true, IsExclusion: false })
                .OrderByDescending(index => index.IsPrimary)
                .Select(index => $"CONSTRAINT {Identifiers.Quote(Renamed(index.Name))} {Deparser.Constraint(table, index, Parts(index))}"),
            .. table.Checks.Where(check => !check.IsNotValid).Select(check => $"CONSTRAINT {Identifiers.Quote(check.Name)} CHECK ({check.Text})"),
        ];
        return $"CREATE {(table.IsUnlogged ? "UNLOGGED " : "")}TABLE {InSchema(name)} ({string.Join(", ", parts)}){Distribution()}";
    }

    private string Column(ColumnDef column)
    {
        string type = column.FieldType == Storage.FieldType.Unsigned ? "unsigned" : TypeModifier.Format(session.Catalog.OfTexts, column.DeclaredType.Oid, column.TypeModifier);
        string value = column.Identity != IdentityKind.None
            ? $" GENERATED {(column.Identity == IdentityKind.Always ? "ALWAYS" : "BY DEFAULT")} AS IDENTITY{(sequences.TryGetValue(column, out SequenceDef? identity) ? $" ({Options(identity).TrimStart()})" : "")}"
            : sequences.TryGetValue(column, out SequenceDef? serial) && SequenceDefaults.Fills(serial, column) ? $" DEFAULT {SequenceDefaults.NextValueText(SequenceOf(column), schema)}"
            : column.GeneratedText is { } generated ? $" GENERATED ALWAYS AS ({generated}) STORED"
            : column.DefaultText is { } text ? $" DEFAULT {text}"
            : "";
        return $"{Identifiers.Quote(column.Name)} {type}{TypeScript.Collate(column.Collation)}{(column.IsNullable ? "" : " NOT NULL")}{value}";
    }

    private string Distribution()
    {
        if (table.Distribution.Kind == DistributionKind.Global)
        {
            return " DISTRIBUTED GLOBALLY";
        }

        ColumnDef[] columns = [.. table.Distribution.Columns.Select(ordinal => table.Columns[ordinal])];
        string tier = table.IsInDefaultTier ? "" : $" IN TIER {Identifiers.Quote(table.Distribution.Tier!)}";
        return columns.Length == 0 || columns.Any(column => column.IsHidden) ? "" : $" DISTRIBUTED BY ({string.Join(", ", columns.Select(column => Identifiers.Quote(column.Name)))}){tier}";
    }

    private string Parts(TableIndex index) =>
        string.Join(", ", index.Keys.Select(key => Identifiers.Quote(table.Columns[key.Ordinal].Name) + (key.Descending ? " DESC" : "")));

    private string Renamed(string old) => old.StartsWith(table.Name, StringComparison.Ordinal) ? name + old[table.Name.Length..] : $"{name}_{old}";

    private static string Options(SequenceDef sequence) => string.Create(
        CultureInfo.InvariantCulture, $" INCREMENT BY {sequence.Increment} MINVALUE {sequence.Minimum} MAXVALUE {sequence.Maximum} START WITH {sequence.Start}{(sequence.IsCycle ? " CYCLE" : "")}")
        + (sequence.Cache > 1 ? string.Create(CultureInfo.InvariantCulture, $" CACHE {sequence.Cache}") : "");

    private IEnumerable<string> Comments()
    {
        if (session.Comment(1259, table.Oid, 0) is { } about)
        {
            yield return $"COMMENT ON TABLE {InSchema(name)} IS {QuotingFunctions.Literal(about)}";
        }

        foreach ((ColumnDef column, SequenceDef sequence) in Serials().Where(pair => pair.Value.Notes.Comment is not null))
        {
            yield return $"COMMENT ON SEQUENCE {InSchema(SequenceOf(column))} IS {QuotingFunctions.Literal(sequence.Notes.Comment!)}";
        }

        foreach (ColumnDef column in SystemScan.ColumnsOf(table))
        {
            if (session.Comment(1259, table.Oid, SystemScan.NumberOf(table, column)) is { } text)
            {
                yield return $"COMMENT ON COLUMN {InSchema(name)}.{Identifiers.Quote(column.Name)} IS {QuotingFunctions.Literal(text)}";
            }
        }
    }
}
