using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A composite type, or the type of the rows of a table or view. Values are records with one field for each of <see cref="Fields"/>.</summary>
internal sealed class CompositeType : UserType, ICompositeType
{
    private static readonly ConditionalWeakTable<Relation, CompositeType> RowTypes = [];

    private ResolvedFunction? naming;

    /// <param name="stored">Finds the types of the attributes.</param>
    public CompositeType(TypeRow row, string schema, Func<string, SqlType> stored)
        : base(row, schema)
    {
        Type = Define(-1, DatumKind.Record, 'C');
        Fields =
        [
            .. row.Attributes.Index().Where(attribute => attribute.Item.Name is not null).Select(attribute =>
                new ColumnDef(attribute.Item.Name!, SqlType.Text) { Ordinal = attribute.Index, TypeModifier = attribute.Item.Modifier }.WithDeclaredType(stored(attribute.Item.Type))),
        ];
        Shape = ShapeOf(Fields);
    }

    private CompositeType(Relation relation)
        : base(new TypeRow(0, TypeKind.Composite, relation.SchemaOid, relation.Name, relation.Owner), relation.Schema)
    {
        Relation = relation;
        Type = SqlType.Define(CatalogOids.RowType(relation.Oid), RowArrayOid(relation.Oid), relation.Name, -1, DatumKind.Record, 'C', this);
        Fields = [.. relation.Columns.Where(column => !column.IsHidden)];
        Shape = ShapeOf(Fields);
    }

    public override SqlType Type { get; }

    /// <summary>Whose rows it is the type of; null for one of CREATE TYPE.</summary>
    public Relation? Relation { get; }

    /// <summary>The attributes that are not dropped. An ordinal is the place in a stored value.</summary>
    public IReadOnlyList<ColumnDef> Fields { get; }

    public RecordShape Shape { get; }

    public RangeColumn[] Columns => field ??=
        [.. Fields.Select(one => new RangeColumn(one.Name, one.Type, one.TypeModifier) { Collation = CollationOf(one) })];

    /// <summary>pg_type.typrelid.</summary>
    public uint ClassOid => Relation?.Oid ?? Type.Oid + 2;

    public override IEnumerable<SqlType> Parts => Fields.Select(column => column.DeclaredType);

    /// <summary>Makes a value of this type of a row whose fields have its attributes' types.</summary>
    public ResolvedFunction Naming => naming ??= new ResolvedFunction
    {
        Definition = new FunctionDef { Name = Name, Parameters = [SqlType.Record], Result = Type },
        ArgumentTypes = [SqlType.Record],
        ResultType = Type,
        Body = (row, _) => Make(row[0].AsRecord),
    };

    /// <summary>The type of the rows of a table or view.</summary>
    public static SqlType RowTypeOf(Relation relation) => RowTypes.GetValue(relation, static relation => new CompositeType(relation)).Type;

    /// <summary>Oid of the array over a relation's row type.</summary>
    public static uint RowArrayOid(uint relationOid) => CatalogOids.RowType(relationOid) | 0x20000000;

    /// <summary>A value of this type.</summary>
    public Datum Make(Datum[] fields) => Datum.Record(fields, Shape);

    /// <summary>Converts a record whose fields are known only when the statement runs; 42846 when they do not fit.</summary>
    public Datum Convert(in Datum record, EvaluationContext context)
    {
        Datum[] given = record.AsRecord;
        if (given.Length != Fields.Count)
        {
            throw CannotCast($"Input has too {(given.Length < Fields.Count ? "few" : "many")} columns.");
        }

        var fields = new Datum[given.Length];
        for (int i = 0; i < fields.Length; i++)
        {
            if (!given[i].IsNull)
            {
                (SqlType from, SqlType to) = (RecordCodec.TypeOf(record, i), Fields[i].Type);
                Cast cast = CastTable.Find(from, to, CastContext.Explicit) ?? throw CannotCast(from, i);
                fields[i] = CastTable.ApplyModifier(to, Fields[i].TypeModifier, cast.Convert(given[i], context), isExplicit: false);
            }
        }

        return Make(fields);
    }

    /// <summary>The error for a field of another type.</summary>
    public DbException CannotCast(SqlType given, int field, int position = 0) =>
        CannotCast($"Cannot cast type {given.DisplayName} to {Fields[field].DeclaredType.DisplayName} in column {field + 1}.", position);

    public DbException CannotCast(string detail, int position = 0) => new(SqlStates.CannotCoerce, $"cannot cast type record to {DisplayName}", detail, position: position);

    protected override TypeCodec MakeCodec() => new CompositeCodec(this);

    protected override ColumnCodec MakeColumn() => new CompositeColumn(this);

    private static Collation? CollationOf(ColumnDef field) => field.Collation ?? Of(field.DeclaredType)?.Row.Collation;

    private static RecordShape ShapeOf(IReadOnlyList<ColumnDef> fields) =>
        new RecordShape([.. fields.Select(field => field.Type)], [.. fields.Select(field => field.Name)])
            .WithCollations([.. fields.Select(field => CollationOf(field)?.Name)]);

    /// <summary>A map from ordinals to fields, so that attributes are added and dropped without touching a row. An array would be taken for a dimension.</summary>
    private sealed class CompositeColumn(CompositeType owner) : ColumnCodec(owner.Type)
    {
        private readonly ColumnCodec[] codecs = [.. owner.Fields.Select(field => For(field.Type))];

        public override Datum Read(ref MsgPackReader reader)
        {
            if (reader.TryReadNil())
            {
                return Datum.Null;
            }

            if (reader.PeekKind() != MsgPackKind.Map)
            {
                throw Wrong(reader);
            }

            var fields = new Datum[codecs.Length];
            for (int left = reader.ReadMapHead(), next = 0; left > 0; left--)
            {
                long ordinal = reader.ReadInt64();
                while (next < fields.Length && owner.Fields[next].Ordinal < ordinal)
                {
                    next++;
                }

                if (next < fields.Length && owner.Fields[next].Ordinal == ordinal)
                {
                    fields[next] = codecs[next].Read(ref reader);
                }
                else
                {
                    reader.Skip();
                }
            }

            return owner.Make(fields);
        }

        public override void Write(in Datum value, MsgPackWriter output)
        {
            if (value.IsNull)
            {
                output.WriteNil();
                return;
            }

            Datum[] fields = value.AsRecord;
            if (fields.Length != codecs.Length)
            {
                throw new DbException(SqlStates.DatatypeMismatch, $"type {owner.DisplayName} was changed since the value was given", hint: "run the statement again");
            }

            output.WriteMapHead(fields.Length);
            for (int i = 0; i < fields.Length; i++)
            {
                output.WriteInt64(owner.Fields[i].Ordinal);
                codecs[i].Write(fields[i], output);
            }
        }
    }
}
