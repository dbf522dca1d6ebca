using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// The types of a statement's parameters. A declared type wins. Any other parameter takes its type from the first place that requires
/// one, or text if no place does. A parameter number that is never used is error 42P18.
/// </summary>
internal sealed class StatementParameters
{
    /// <summary>The user types with which parameters were declared, or null if there are none.</summary>
    private readonly SqlType?[]? userTypes;

    /// <summary>The types of the values, with base types in place of domains. Null where the type is still open.</summary>
    private SqlType?[] types;

    /// <summary>The parameters that took a narrow integer type from their place and not from a cast.</summary>
    private HashSet<int>? narrow;

    /// <summary>The domains to which parameters without a type were cast, by index.</summary>
    private Dictionary<int, SqlType>? domains;

    /// <summary>Looks the declared types up in the catalog; 42704 if one was dropped.</summary>
    public StatementParameters(IReadOnlyList<SqlType?>? declared, CatalogSnapshot catalog)
    {
        types = declared is null or { Count: 0 } ? [] : [.. declared.Select(type => type == SqlType.Unknown ? null : type)];
        for (int i = 0; i < types.Length; i++)
        {
            if (types[i] is { IsUserDefined: true } earlier)
            {
                SqlType type = catalog.FindType(earlier.Oid)
                    ?? throw Error(SqlStates.UndefinedObject, $"type \"{earlier.DisplayName}\" does not exist", 0);
                (userTypes ??= new SqlType?[types.Length])[i] = type;
                types[i] = DomainType.BaseOf(type);
            }
        }
    }

    /// <summary>Makes room for at least this many parameters.</summary>
    public void Reserve(int count)
    {
        if (types.Length < count)
        {
            Array.Resize(ref types, count);
        }
    }

    /// <summary>Reads and infers types in an array that the statements of a DO block share.</summary>
    public void UseTypesOfBlock(SqlType?[] shared) => types = shared;

    public BoundParameter Bind(ParameterExpr x)
    {
        int index = x.Number - 1;
        if (index < 0 || index >= 65535)
        {
            throw Error(SqlStates.UndefinedParameter, $"there is no parameter ${x.Number}", x.Position);
        }

        Reserve(x.Number);
        return new BoundParameter(index, types[index] ?? SqlType.Unknown);
    }

    /// <summary>Returns a variable of a DO block. Variables are numbered from the last parameter backwards, starting at 1.</summary>
    public BoundParameter BlockVariable(int number) => new(types.Length - number, types[^number]!);

    public SqlType? DeclaredUserType(int index) => userTypes?.ElementAtOrDefault(index);

    public bool IsUntyped(int index) => types.ElementAtOrDefault(index) is null;

    /// <summary>Returns a parameter's type. A parameter without one takes <paramref name="wanted"/>.</summary>
    public SqlType Infer(int index, SqlType wanted, CastContext how)
    {
        if (types[index] is null && how != CastContext.Explicit && NarrowIntegers.IsNarrow(wanted))
        {
            (narrow ??= []).Add(index);
        }

        return types[index] ??= wanted;
    }

    /// <summary>Makes a domain the type with which a parameter is described, unless the parameter has a type already.</summary>
    public void DescribeAs(ParameterExpr x, SqlType domain)
    {
        if (Bind(x) is var parameter && parameter.Type == SqlType.Unknown)
        {
            (domains ??= [])[parameter.Index] = domain;
        }
    }

    /// <summary>Whether an argument is a parameter of type void. JDBC sends such a one for each output of a function.</summary>
    public bool IsVoid(Expr argument) => argument switch
    {
        ParameterExpr x => types.ElementAtOrDefault(x.Number - 1) == SqlType.Void,
        CastExpr { Operand: ParameterExpr x, Type.Name.Name: "void" } =>
            Infer(Bind(x).Index, SqlType.Void, CastContext.Explicit) == SqlType.Void,
        _ => false,
    };

    /// <summary>Gives types to the parameters in the statement's OPTION clause.</summary>
    public void InferFromOptions(Statement statement) => StatementOptions.InferParameters(statement, types);

    /// <summary>Returns the final types; 42P18 if one is still open.</summary>
    public SqlType[] Finish()
    {
        var result = new SqlType[types.Length];
        for (int i = 0; i < result.Length; i++)
        {
            result[i] = domains?.GetValueOrDefault(i) ?? types[i]
                ?? throw new DbException(SqlStates.IndeterminateDatatype, $"could not determine data type of parameter ${i + 1}");
        }

        return result;
    }

    /// <summary>Returns the final types with bigint in place of inferred narrow integers, or null if there are none.</summary>
    public SqlType[]? Widened(IReadOnlyList<SqlType> final) =>
        narrow is null ? null : [.. final.Select((type, i) => narrow.Contains(i) ? NarrowIntegers.Wide(type) : type)];
}
