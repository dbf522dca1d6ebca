using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// A domain. Columns, attributes and parameters are declared with it, but no expression and no value has it: they have
/// <see cref="BaseOf"/> of it, and the binder checks a value where it enters the domain.
/// </summary>
internal sealed class DomainType : UserType
{
    public DomainType(TypeRow row, string schema, SqlType over)
        : base(row, schema)
    {
        Over = over;
        Type = Define(over.Length, over.Kind, over.Category);
    }

    public override SqlType Type { get; }

    /// <summary>What it was declared over; that may be a domain too.</summary>
    public SqlType Over { get; }

    /// <summary>The modifier of its values, -1 for none.</summary>
    public int Modifier => Of(Over) is DomainType inner ? StackGuard.Checked(inner).Modifier : Row.Modifier;

    public override IEnumerable<SqlType> Parts => [Over];

    /// <summary>The type of the values: what is under a domain, or an array of that; any other type is its own.</summary>
    public static SqlType BaseOf(SqlType declared)
    {
        StackGuard.Check();
        if (Of(declared) is not DomainType domain)
        {
            return declared;
        }

        SqlType values = BaseOf(domain.Over);
        return !declared.IsArray ? values
            : !values.IsArray ? SqlType.ArrayOf(values)
            : throw new DbException(SqlStates.FeatureNotSupported, $"an array of domain {domain.DisplayName}, which is an array itself, is not supported");
    }

    /// <summary>True when a domain is in the type at any depth.</summary>
    public static bool IsIn(SqlType declared)
    {
        StackGuard.Check();
        return Of(declared) is { } type && (type is DomainType || type.Parts.Any(IsIn));
    }

    protected override TypeCodec MakeCodec() => TypeCodec.For(BaseOf(Type));

    protected override ColumnCodec MakeColumn() => ColumnCodec.For(BaseOf(Type));
}
