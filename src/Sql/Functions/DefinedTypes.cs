using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>The casts of a type that the catalog defines.</summary>
internal interface IDefinedCasts
{
    /// <summary>The casts from and to this type and its array. Two expressions are equal only if they have the same cast object.</summary>
    ConcurrentDictionary<(SqlType Source, SqlType Target), Cast?> Casts { get; }

    /// <summary>The definition of a type or of an array's elements; null for a built-in type.</summary>
    static IDefinedCasts? Of(SqlType type) => (IDefinedCasts?)(type.Element ?? type).Definition;
}

/// <summary>A type of the catalog that brings functions and operators for itself.</summary>
internal interface IDefinedFunctions
{
    /// <summary>By their names and signs.</summary>
    ILookup<string, FunctionDef> Functions { get; }

    /// <summary>The functions of a name that the type of an argument brings. Null when there are none.</summary>
    static FunctionDef[]? Find(string name, IReadOnlyList<SqlType> arguments)
    {
        for (int i = 0; i < arguments.Count; i++)
        {
            if (arguments[i].Definition is IDefinedFunctions defined && defined.Functions.Contains(name))
            {
                return [.. defined.Functions[name]];
            }
        }

        return null;
    }
}

/// <summary>What functions and operators need of an enum.</summary>
internal interface IEnumType
{
    SqlType Type { get; }

    string DisplayName { get; }

    /// <summary>In their order.</summary>
    IReadOnlyList<CustomValue> Values { get; }
}

/// <summary>What functions and casts need of a composite type.</summary>
internal interface ICompositeType
{
    /// <summary>The attributes that are not dropped.</summary>
    RangeColumn[] Columns { get; }

    /// <summary>Makes a value of this type.</summary>
    Datum Make(Datum[] fields);

    /// <summary>Converts a record whose fields are known only when the statement runs; 42846 when they do not fit.</summary>
    Datum Convert(in Datum record, EvaluationContext context);
}
