using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>A type that is not built in, with what built-in ones have in static tables: codecs and casts.</summary>
internal abstract class UserType(TypeRow row, string schema) : ITypeDefinition, IDefinedCodecs, IDefinedCasts
{
    private TypeCodec? codec, arrayCodec;
    private ColumnCodec? column, arrayColumn;

    public TypeRow Row => row;

    public abstract SqlType Type { get; }

    public string Schema => schema;

    public string Name => row.Name;

    /// <summary>The name with its schema, as SQL takes it.</summary>
    public string QualifiedName => Identifiers.Qualify(Schema, Name);

    public string DisplayName => Schema == "public" && !Sql.TypeNames.IsBuiltIn(Name) ? Identifiers.Quote(Name) : QualifiedName;

    /// <summary>The types that it is made of, as they were declared.</summary>
    public virtual IEnumerable<SqlType> Parts => [];

    /// <summary>The type that this one is created and dropped with. Only a multirange has another than itself.</summary>
    public virtual UserType Whole => this;

    /// <summary>This type and those whose <see cref="Whole"/> it is.</summary>
    public virtual IEnumerable<UserType> WithCompanions => [this];

    /// <summary>Casts from and to this type and its array. Two expressions are equal only with the very same cast.</summary>
    public ConcurrentDictionary<(SqlType Source, SqlType Target), Cast?> Casts { get; } = new();

    /// <summary>The definition of a type or of an array's elements; null for built-in ones.</summary>
    public static UserType? Of(SqlType type) => (UserType?)(type.Element ?? type).Definition;

    /// <summary>True when a type is this one, or is made of it at any depth.</summary>
    public bool IsWithin(SqlType type)
    {
        StackGuard.Check();
        return Of(type) is { } other && (other == this || other.Parts.Any(IsWithin));
    }

    /// <param name="type">This type or its array.</param>
    public TypeCodec CodecOf(SqlType type)
    {
        StackGuard.Check();
        return type.IsArray ? arrayCodec ??= new ArrayCodec(type, CodecOf(Type)) : codec ??= MakeCodec();
    }

    /// <param name="type">This type or its array.</param>
    public ColumnCodec ColumnOf(SqlType type)
    {
        StackGuard.Check();
        return type.IsArray ? arrayColumn ??= new ArrayColumn(type, ColumnOf(Type)) : column ??= MakeColumn();
    }

    protected abstract TypeCodec MakeCodec();

    protected abstract ColumnCodec MakeColumn();

    protected SqlType Define(short length, DatumKind kind, char category) =>
        SqlType.Define(TypeRow.OidOf(row.Id), TypeRow.OidOf(row.Id) + 1, row.Name, length, kind, category, this);
}

/// <summary>Stands for the type of a dropped column or attribute, which may be gone itself. What the rows still hold there is read as NULL.</summary>
internal sealed class DroppedType : UserType
{
    public static readonly DroppedType Instance = new();

    private DroppedType()
        : base(new TypeRow(0, TypeKind.Domain, CatalogOids.PgCatalog, "dropped", UserCatalog.Admin), "pg_catalog") => Type = Define(-1, DatumKind.Null, 'P');

    public override SqlType Type { get; }

    protected override TypeCodec MakeCodec() => TypeCodec.For(SqlType.Void);

    protected override ColumnCodec MakeColumn() => new SkippedColumn(Type);

    private sealed class SkippedColumn(SqlType type) : ColumnCodec(type)
    {
        public override Datum Read(ref MsgPackReader reader)
        {
            reader.Skip();
            return Datum.Null;
        }

        public override void Write(in Datum value, MsgPackWriter output) => output.WriteNil();
    }
}
