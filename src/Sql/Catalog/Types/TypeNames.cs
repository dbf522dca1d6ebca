using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Type names as users write them.</summary>
public static partial class TypeNames
{
    private static readonly Dictionary<string, SqlType> Aliases = new(StringComparer.Ordinal)
    {
        ["int"] = SqlType.Int4, ["integer"] = SqlType.Int4, ["smallint"] = SqlType.Int2, ["bigint"] = SqlType.Int8,
        ["serial"] = SqlType.Int4, ["smallserial"] = SqlType.Int2, ["bigserial"] = SqlType.Int8,
        ["serial4"] = SqlType.Int4, ["serial2"] = SqlType.Int2, ["serial8"] = SqlType.Int8,
        ["unsigned"] = SqlType.Int8, ["real"] = SqlType.Float4, ["float"] = SqlType.Float8, ["double"] = SqlType.Float8,
        ["decimal"] = SqlType.Numeric, ["number"] = SqlType.Numeric, ["string"] = SqlType.Text, ["boolean"] = SqlType.Bool,
        ["datetime"] = SqlType.TimestampTz, ["character"] = SqlType.Bpchar, ["varbinary"] = SqlType.Bytea,
        ["any"] = SqlType.Json, ["map"] = SqlType.Json,
    };

    private static readonly Dictionary<string, SqlType> ByName = Build();

    private static Dictionary<string, SqlType> Build()
    {
        var table = new Dictionary<string, SqlType>(Aliases, StringComparer.Ordinal);
        foreach (SqlType type in SqlType.All.Where(type => (type.Element ?? type) != SqlType.Collated))
        {
            table.TryAdd(type.Name, type);
        }

        return table;
    }

    /// <summary>False for a name that can only be that of a table's row type.</summary>
    internal static bool IsBuiltIn(TypeName name) => IsBuiltIn(name.Name.Name);

    /// <summary>Such a type is found under every schema, unless a user's type has its name.</summary>
    private static bool IsOfExtension(string name) => ByName.GetValueOrDefault(name) is { IsOfExtension: true };

    /// <summary>True for the name of any type that the server has, even one that a user's type can hide.</summary>
    internal static bool IsKnown(string name) => ByName.ContainsKey(name);

    /// <summary>A built-in type with its modifier (-1 when none); 42704 for unknown names.</summary>
    public static (SqlType Type, int Modifier) Resolve(TypeName name)
    {
        if (name.Name.Schema is { } schema && schema is not ("pg_catalog" or "public") && !IsOfExtension(name.Name.Name))
        {
            throw Undefined(name);
        }

        if (!ByName.TryGetValue(name.Name.Name, out SqlType? type))
        {
            throw Undefined(name);
        }

        if (name.Name.Name == "float" && name.Modifiers.Count == 1 && name.Modifiers[0] <= 24)
        {
            type = SqlType.Float4;
        }

        int modifier = TypeModifiers.Of(type, name);
        return name.ArrayDimensions > 0 ? (SqlType.ArrayOf(type), modifier) : (type, modifier);
    }

    /// <summary>
    /// A type by Picodata's rule: all integers are int8, float4 is float8.
    /// </summary>
    public static SqlType ResolveWide(TypeName name)
    {
        (SqlType type, _) = Resolve(name);
        return type.IsArray ? SqlType.ArrayOf(Widen(type.Element!)) : Widen(type);
    }

    private static SqlType Widen(SqlType type)
    {
        if (type == SqlType.Int2 || type == SqlType.Int4)
        {
            return SqlType.Int8;
        }

        return type == SqlType.Float4 ? SqlType.Float8 : type;
    }

    /// <summary>The modifier of a table's column: times are rounded and intervals cut as declared; those of text and numbers are dropped as Picodata does.</summary>
    public static int ColumnModifier(TypeName name)
    {
        (SqlType type, int modifier) = Resolve(name);
        SqlType single = type.IsArray ? type.Element! : type;
        return single == SqlType.Timestamp || single == SqlType.TimestampTz || single == SqlType.Time || single == SqlType.Interval || single.Kind == DatumKind.Custom ? modifier : -1;
    }

    private static DbException Undefined(TypeName name) => name.Name.Schema is null or "pg_catalog" && Functions.PostgresNames.HasType(name.Name.Name)
        ? new(SqlStates.FeatureNotSupported, $"type {name.Name.Name} is not supported", position: name.Position)
        : new(SqlStates.UndefinedObject, $"type \"{name.Name}\" does not exist", position: name.Position);

    /// <summary>A type's name in messages, as format_type prints it: int8 is <c>bigint</c>.</summary>
    public static string Display(SqlType type)
    {
        StackGuard.Check();
        return type.IsUserDefined ? type.DisplayName : type.IsArray && type.Name.StartsWith('_') ? Display(type.Element!) + "[]" : type.Name switch
        {
            "int8" => "bigint",
            "int4" => "integer",
            "int2" => "smallint",
            "bool" => "boolean",
            "float8" => "double precision",
            "float4" => "real",
            "varchar" => "character varying",
            "bpchar" => "character",
            "timestamptz" => "timestamp with time zone",
            "timestamp" => "timestamp without time zone",
            "varbit" => "bit varying",
            "timetz" => "time with time zone",
            "time" => "time without time zone",
            "char" => "\"char\"",
            _ => type.Name,
        };
    }
}
