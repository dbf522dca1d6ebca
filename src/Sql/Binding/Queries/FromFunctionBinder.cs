using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds functions in FROM, alone or in ROWS FROM, with column definition lists and ordinality.</summary>
internal static class FromFunctionBinder
{
    public const string FunctionsInFrom = "functions in FROM";

    public static BoundFunctionSource Bind(FunctionSource source, Scope target, Scope visible)
    {
        (BoundExpression call, RangeColumn[] columns) = BindFromCall(source, visible);
        return AddFunctionRange(source, call, columns, target);
    }

    public static BoundFunctionSource BindRowsFrom(RowsFromSource source, Scope target, Scope visible)
    {
        FunctionSource first = source.Calls[0] with
        {
            Alias = source.Alias,
            ColumnAliases = source.ColumnAliases,
            WithOrdinality = source.WithOrdinality,
        };
        if (source.Calls.Count == 1)
        {
            return Bind(first, target, visible);
        }

        (BoundExpression Call, RangeColumn[] Columns)[] calls = [.. source.Calls.Select(call => BindFromCall(call, visible))];
        RangeColumn[] columns = [.. calls.SelectMany(each => each.Columns)];
        BoundSetReturning[] sets =
        [
            .. calls.Select(
                each => each.Call as BoundSetReturning ?? CallFunctions.Set("row", [each.Call], each.Columns, (value, _) => [value])),
        ];
        return AddFunctionRange(first, CallFunctions.SideBySide(sets, columns), columns, target);
    }

    private static BoundFunctionSource AddFunctionRange(FunctionSource source, BoundExpression call, RangeColumn[] columns, Scope target)
    {
        BoundRange range = Ranges.Make(
            source, OutputNames.Of(source.Call),
            source.WithOrdinality ? [.. columns, new RangeColumn("ordinality", SqlType.Int8)] : columns);
        range.IsScalar = range.Columns.Count == 1 && call.Type.Kind != DatumKind.Record;
        target.Add(range, source.Position);
        return call is BoundSetReturning rows
            ? new BoundFunctionSource(range)
            {
                Function = rows.Function,
                Arguments = rows.Arguments,
                WithOrdinality = source.WithOrdinality,
            }
            : new BoundFunctionSource(range) { Scalar = call, WithOrdinality = source.WithOrdinality };
    }

    private static (BoundExpression Call, RangeColumn[] Columns) BindFromCall(FunctionSource source, Scope visible)
    {
        BindingContext context = visible.Context;
        var frame = new ExpressionFrame(visible, FunctionsInFrom) { AllowSets = true };
        RangeColumn[]? defined = DefinedColumns(context, source);
        BoundExpression call = source.Call switch
        {
            FunctionCallExpr { Name: { Schema: null, Name: "unnest" }, Arguments.Count: > 1 } several =>
                AtPosition(
                    () => CallFunctions.UnnestTogether(Coercion.ResolveUnknowns(context, CallBinder.BindArguments(several, frame))),
                    source.Position),
            FunctionCallExpr json when JsonRecordBinder.MakesRowsOfJson(json) => JsonRecordBinder.Bind(json, defined, frame),
            FunctionCallExpr pivot when CrosstabBinder.Binds(pivot, context.Catalog) => CrosstabBinder.Bind(pivot, defined, frame),
            _ => Coercion.ResolveUnknown(context, ExpressionBinder.Bind(source.Call, frame)),
        };
        if (ExpressionRewriter.Any(call, part => part is BoundSetReturning && !ReferenceEquals(part, call)))
        {
            throw Error(SqlStates.FeatureNotSupported, "set-returning functions must appear at top level of FROM", source.Position);
        }

        if (defined is not null && call.Type != SqlType.Record)
        {
            throw Error(
                SqlStates.SyntaxError, "a column definition list is only allowed for functions returning \"record\"", source.Position);
        }

        if (call is BoundSetReturning { Function: { Definition.Columns: not null, Columns: var own } })
        {
            CheckRowTypes(own.Select(column => column.Type), defined);
            return (call, defined ?? [.. own.Select(column => new RangeColumn(column.Name, column.Type))]);
        }

        // A single column takes the alias of the table.
        return (defined ?? RecordBinder.ColumnsOf(call)) is { } fields
            ? (SpreadRecords(OutputNames.Of(source.Call), call, fields), fields)
            : (call, [new RangeColumn(StoredCallBinder.OutputName(call) ?? source.Alias ?? OutputNames.Of(source.Call), call.Type)
            {
                Collation = Collations.Derive(call),
            }]);
    }

    private static RangeColumn[]? DefinedColumns(BindingContext context, FunctionSource source)
    {
        var columns = new List<RangeColumn>();
        var names = new HashSet<string>();
        foreach ((Identifier name, TypeName written) in source.Definitions)
        {
            (SqlType type, int modifier) = CastBinder.DeclaredType(context, written, FunctionsInFrom);
            if (DomainType.IsIn(type))
            {
                throw Error(
                    SqlStates.FeatureNotSupported, "a domain in a column definition list is not supported", name.Position,
                    "Use the domain's base type, and cast the column.");
            }

            if (type.Category is 'P' or 'X' && type != SqlType.Record)
            {
                throw Error(SqlStates.InvalidTableDefinition, $"column \"{name}\" has pseudo-type {type.Name}", name.Position);
            }

            columns.Add(names.Add(name.Name)
                ? new RangeColumn(name.Name, type, modifier)
                : throw Error(SqlStates.DuplicateColumn, $"column name \"{name}\" specified more than once", name.Position));
        }

        return columns.Count == 0 ? null : [.. columns];
    }

    private static void CheckRowTypes(IEnumerable<SqlType> returned, RangeColumn[]? defined)
    {
        if (defined is not null && !returned.SequenceEqual(defined.Select(column => column.Type)))
        {
            string detail = $"The function returns ({string.Join(", ", returned.Select(type => type.DisplayName))}).";
            throw new DbException(SqlStates.DatatypeMismatch, "function return row and query-specified return row do not match", detail);
        }
    }

    /// <summary>Turns the fields of a call's records into columns. A NULL record becomes a row of NULLs.</summary>
    private static BoundSetReturning SpreadRecords(string name, BoundExpression call, RangeColumn[] columns)
    {
        if (call is not BoundSetReturning { Function: var function } set)
        {
            return CallFunctions.Set(name, [call], columns, (record, _) => [Fields(record[0])]);
        }

        return CallFunctions.Set(name, [.. set.Arguments], columns, (a, session) =>
            function.IsStrict && a.Any(value => value.IsNull) ? [] : function.Set!(a, session).Select(row => Fields(row[0])));

        Datum[] Fields(Datum record)
        {
            if (record.IsNull)
            {
                return new Datum[columns.Length];
            }

            CheckRowTypes(
                record.AsRecord.Select(
                    (field, i) => field.IsNull && i < columns.Length ? columns[i].Type : Types.RecordCodec.TypeOf(record, i)),
                columns);
            return record.AsRecord;
        }
    }
}
