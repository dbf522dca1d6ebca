using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>A user's range or multirange. Its subtype is built in, and rows hold its binary form.</summary>
internal abstract class UserRange(TypeRow row, string schema) : UserType(row, schema), IRangeType, IDefinedFunctions
{
    public abstract RangeFamily Family { get; }

    public abstract ILookup<string, FunctionDef> Functions { get; }

    protected override TypeCodec MakeCodec() => new RangeCodec(Type, Family);

    protected override ColumnCodec MakeColumn() => new CustomColumn((CustomCodec)CodecOf(Type));
}

/// <summary>The type of CREATE TYPE AS RANGE.</summary>
internal sealed class RangeType : UserRange
{
    private readonly Lazy<ILookup<string, FunctionDef>> functions;

    public RangeType(TypeRow row, string schema, SqlType subtype)
        : base(row, schema)
    {
        Type = Define(-1, DatumKind.Custom, 'R');
        Multirange = new MultirangeType(this);
        Family = new RangeFamily(Type, subtype, Multirange.Type);
        functions = new(() => RangeFunctions.Of(Family));
    }

    public override SqlType Type { get; }

    public override RangeFamily Family { get; }

    public override ILookup<string, FunctionDef> Functions => functions.Value;

    public MultirangeType Multirange { get; }

    public override IEnumerable<UserType> WithCompanions => [this, Multirange];
}

/// <summary>The multirange over a user's range. It has no row of its own, and takes the two oids after those of the range.</summary>
internal sealed class MultirangeType : UserRange
{
    private readonly RangeType range;

    public MultirangeType(RangeType range)
        : base(range.Row with { Kind = TypeKind.Multirange, Name = range.Row.Multirange, Comment = null }, range.Schema)
    {
        this.range = range;
        Type = SqlType.Define(range.Type.Oid + 2, range.Type.Oid + 3, Name, -1, DatumKind.Custom, 'R', this);
    }

    public override SqlType Type { get; }

    public override RangeFamily Family => range.Family;

    public override ILookup<string, FunctionDef> Functions => range.Functions;

    public override UserType Whole => range;

    public override IEnumerable<SqlType> Parts => [range.Type];
}
