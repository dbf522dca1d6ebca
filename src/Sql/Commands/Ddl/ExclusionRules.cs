using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>The methods, operators and types that an exclusion constraint may have.</summary>
internal static class ExclusionRules
{
    /// <summary>Checks the method, the keys and the predicate of a constraint.</summary>
    public static IndexDefinition DefinitionOf(DdlContext context, TableDef table, TableExclusion written)
    {
        var index = new CreateIndexStatement(null, false, false, new ObjectName([table.Name]), written.Method, written.Items)
        {
            Where = written.Where,
            WhereText = written.WhereText,
        };
        IndexDefinition definition = IndexDefinitions.Of(context, table, index);
        string? lacking = written.Method switch
        {
            "gin" or "brin" => "exclusion constraints",
            "hash" or "spgist" when written.Items.Count > 1 => "multicolumn indexes",
            "hash" when written.Clauses?.Include.Count > 0 => "included columns",
            "hash" or "gist" or "spgist" when written.Items.Any(item => item.IsDescending) => "ASC/DESC options",
            "hash" or "gist" or "spgist" when written.Items.Any(item => item.Nulls != NullsOrder.Default) => "NULLS FIRST/LAST options",
            _ => null,
        };
        return lacking is null
            ? definition with { Keys = [.. definition.Keys.Zip(written.Operators, (key, symbol) => key with { Operator = symbol })] }
            : throw new DbException(
                SqlStates.FeatureNotSupported, $"access method \"{written.Method}\" does not support {lacking}",
                position: written.Position);
    }

    /// <summary>42883 and 42809 as in PostgreSQL, and 0A000 for an operator that no tree can check.</summary>
    public static void CheckOperators(IndexDefinition definition, IndexExpressions declared)
    {
        foreach ((IndexKey key, BoundExpression value) in definition.Keys.Zip(declared.Keys))
        {
            CheckOperator(definition.Method, key.Operator!, value.Type);
        }
    }

    private static void CheckOperator(string method, string symbol, SqlType type)
    {
        bool isOfValues = symbol is ExclusionOperators.Equal or ExclusionOperators.NotEqual;
        if (!isOfValues && symbol is not ("<" or "<=" or ">" or ">="))
        {
            OperatorTable.Resolve(symbol, type, type);
        }

        string name = Sql.TypeNames.Display(type), signature = $"{symbol}({name},{name})";
        if (!ExclusionOperators.IsOfRanges(symbol) && OperatorTable.Commutator(symbol) != symbol)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"operator {signature} is not commutative",
                "Only commutative operators can be used in exclusion constraints.");
        }

        if (symbol != ExclusionOperators.Equal && (method is "hash" or IndexDefinition.Btree || (method == "spgist" && isOfValues)))
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"operator {signature} is not supported by access method \"{method}\"",
                hint: "specify USING gist");
        }

        bool canCheck = isOfValues
            ? ColumnCodec.KeyPartType(type) is not (null or FieldType.Any)
            : ExclusionOperators.IsOfRanges(symbol) && RangeFamily.Of(type) is not null;
        if (!canCheck)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"operator {signature} is not supported in exclusion constraints",
                hint: "use && or -|- for ranges and multiranges, and = or <> for types that a unique key can have");
        }
    }
}
