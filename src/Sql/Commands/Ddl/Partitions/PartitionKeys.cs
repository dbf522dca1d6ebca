using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Reads and checks PARTITION BY and FOR VALUES.</summary>
internal static class PartitionKeys
{
    private const int MostParts = 32;

    /// <summary>The key of a new table. Its method is <c>range</c>, <c>list</c> or <c>hash</c>.</summary>
    public static IndexDefinition KeyOf(DdlContext context, TableDef table, PartitionByClause clause)
    {
        if (clause.Method is not ("range" or "list" or "hash"))
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"unrecognized partitioning strategy \"{clause.Method}\"", position: clause.Position);
        }

        if (clause.Keys.Count > (clause.Method == "list" ? 1 : MostParts))
        {
            throw clause.Keys.Count > MostParts ? new DbException(SqlStates.TooManyColumns, $"cannot partition using more than {MostParts} columns")
                : new DbException(SqlStates.InvalidObjectDefinition, "cannot use \"list\" partition strategy with more than one column");
        }

        if (clause.Keys.FirstOrDefault(key => key.OperatorClass is not null || key.Collation is not (null or "C" or "POSIX" or "default")) is { } ordered)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "a partition key with an operator class or a collation is not supported", position: ordered.Position);
        }

        IndexDefinition key = IndexDefinitions.Of(context, table, new CreateIndexStatement(null, false, false, new ObjectName([table.Name]), null, clause.Keys)) with { Method = clause.Method };
        foreach ((IndexItem item, BoundExpression part) in clause.Keys.Zip(IndexExpressions.Bind(context.Catalog, table, key).Keys))
        {
            CheckPart(table, clause.Method, part, item.Position);
            if (clause.Method == "range" && item.Collation is null or "default"
                && Collations.LocaleOf(context.Catalog, part.Type, Collations.Derive(part)) is not null)
            {
                context.Notice(SqlStates.SuccessfulCompletion, "the bounds of partitions are compared by code points, not by collation");
            }
        }

        return key;
    }

    /// <summary>The bound of a new partition; 42P16, 42P17 when it does not fit the key or the other partitions.</summary>
    public static PartitionBound BoundOf(DdlContext context, Partition parent, string name, BoundClause clause)
    {
        CheckForm(parent, clause);
        BoundValue[] values = ValuesOf(context, parent, clause.Values);
        var bound = new PartitionBound(
            clause.Kind, clause.Kind == BoundKind.List ? [.. values.DistinctBy(one => one.Value, DatumComparer.Instance)] : values, ValuesOf(context, parent, clause.To), clause.Modulus, clause.Remainder);
        if (bound.Kind == BoundKind.Range && PartitionBound.Compare(bound.Values, bound.To) >= 0)
        {
            (string from, string to) = (PartitionText.Values(bound.Values, parent, context.Evaluation.Types), PartitionText.Values(bound.To, parent, context.Evaluation.Types));
            throw new DbException(
                SqlStates.InvalidObjectDefinition, $"empty range bound specified for partition \"{name}\"",
                $"Specified lower bound {from} is greater than or equal to upper bound {to}.", position: clause.Values[0].Position);
        }

        if (bound.Kind == BoundKind.Hash && parent.Children.FirstOrDefault(other => other.Bound.Modulus % bound.Modulus != 0 && bound.Modulus % other.Bound.Modulus != 0) is { } misfit)
        {
            throw new DbException(
                SqlStates.InvalidObjectDefinition, "every hash partition modulus must be a factor of the next larger modulus",
                $"The new modulus {bound.Modulus} is not {(bound.Modulus < misfit.Bound.Modulus ? "a factor of" : "divisible by")} {misfit.Bound.Modulus}, the modulus of existing partition \"{misfit.Table.Name}\".");
        }

        IEnumerable<Partition> others = bound.Kind == BoundKind.Range ? parent.Finder.Ranges : parent.Children;
        return others.FirstOrDefault(other => other.Bound.Overlaps(bound)) is not { } taken ? bound : throw new DbException(
            SqlStates.InvalidObjectDefinition,
            $"partition \"{name}\" {(bound.Kind == BoundKind.Default ? "conflicts with existing default" : "would overlap")} partition \"{taken.Table.Name}\"", position: clause.Position);
    }

    private static void CheckPart(TableDef table, string method, BoundExpression part, int position)
    {
        string type = TypeNames.Display(part.Type);
        (string State, string Message)? refusal = part switch
        {
            _ when !ExpressionRewriter.Any(part, node => node is BoundColumn) => (SqlStates.InvalidObjectDefinition, "cannot use constant expression as partition key"),
            _ when ExpressionRewriter.Any(part, node => node is BoundColumn column && table.Columns[column.Column].GeneratedText is not null) =>
                (SqlStates.InvalidObjectDefinition, "cannot use generated column in partition key"),
            { Type.Category: 'P' } => (SqlStates.InvalidTableDefinition, $"partition key has pseudo-type {type}"),
            _ when part.Type == SqlType.Json || part.Type == SqlType.JsonPath =>
                (SqlStates.UndefinedObject, $"data type {type} has no default operator class for access method \"{(method == "hash" ? "hash" : "btree")}\""),

            // nothing would keep these from being changed or dropped under the rows
            not BoundColumn when ExpressionRewriter.Any(part, node => node is BoundCall { Function.Definition.Stored: not null } || UserType.Of(node.Type) is not null) =>
                (SqlStates.FeatureNotSupported, "a partition key expression with a user-defined function or type is not supported"),
            _ when UserType.Of(part.Type) is CompositeType => (SqlStates.FeatureNotSupported, "a partition key of a composite type is not supported"),
            _ when method == "hash" && !PartitionHash.Knows(part.Type) => (SqlStates.FeatureNotSupported, $"PARTITION BY HASH is not supported for type {type}"),
            _ => null,
        };
        if (refusal is var (state, message))
        {
            throw new DbException(state, message, position: position);
        }

        _ = ColumnCodec.For(part.Type);
    }

    private static void CheckForm(Partition parent, BoundClause clause)
    {
        IndexDefinition key = parent.Table.PartitionKey!;
        string? fault = clause.Kind switch
        {
            BoundKind.Default => key.Method == "hash" ? "a hash-partitioned table may not have a default partition" : null,
            var kind when (char)kind != key.Method[0] => $"invalid bound specification for a {key.Method} partition",
            BoundKind.Hash when clause.Modulus == 0 => "modulus for hash partition must be an integer value greater than zero",
            BoundKind.Hash when clause.Remainder >= clause.Modulus => "remainder for hash partition must be less than modulus",
            BoundKind.Range when clause.Values.Count != key.Keys.Count => "FROM must specify exactly one value per partitioning column",
            BoundKind.Range when clause.To.Count != key.Keys.Count => "TO must specify exactly one value per partitioning column",
            _ => null,
        };
        if (fault is not null)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, fault, position: clause.Position);
        }
    }

    private static BoundValue[] ValuesOf(DdlContext context, Partition parent, IReadOnlyList<Expr> written)
    {
        bool isRange = parent.Table.PartitionKey!.Method == "range";
        var values = new BoundValue[written.Count];
        for (int i = 0; i < values.Length; i++)
        {
            context.Evaluation.ThrowIfCancelled();
            values[i] = isRange && written[i] is ColumnExpr { Parts: [("minvalue" or "maxvalue") and var word] }
                ? new BoundValue(Datum.Null, Datum.Null, word == "minvalue" ? -1 : 1)
                : Evaluate(context, parent, isRange ? i : 0, written[i]);
            if (isRange && values[i] is { Value.IsNull: true, Infinity: 0 })
            {
                throw new DbException(SqlStates.InvalidObjectDefinition, "cannot specify NULL in range bound");
            }

            if (i > 0 && values[i - 1].Infinity != 0 && values[i].Infinity != values[i - 1].Infinity)
            {
                string former = values[i - 1].Infinity < 0 ? "MINVALUE" : "MAXVALUE";
                throw new DbException(SqlStates.DatatypeMismatch, $"every bound following {former} must also be {former}", position: written[i].Position);
            }
        }

        return values;
    }

    /// <summary>Computed once, in the session that makes the partition.</summary>
    private static BoundValue Evaluate(DdlContext context, Partition parent, int place, Expr written)
    {
        if (ColumnNames.In(written).Count > 0)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use column reference in partition bound expression", position: written.Position);
        }

        SqlType type = parent.KeyTypes[place];
        ColumnDef? column = parent.Table.Columns.ElementAtOrDefault(parent.Table.PartitionKey!.Keys[place].Ordinal);
        string name = PartitionText.Keys(parent, context.Evaluation, isPretty: true).ElementAt(place);
        BoundExpression value = context.Binder().BindBoundValue(written, column?.DeclaredType ?? type, column?.TypeModifier ?? -1, name);
        if (Conditions.HasSubquery(value) || ExpressionRewriter.Any(value, node => node is BoundParameter or BoundCall { Function.Definition.Stored: not null }))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot use subquery, parameter or user-defined function in partition bound", position: written.Position);
        }

        ExecutablePlan plan = ExecutablePlan.Compile(new ProjectNode(new OneRowNode(), [new PlanOutput("bound", value)]));
        using var execution = new DdlExecution(context, DdlExecution.OfStatement(context));
        using RowSource row = plan.Execute(execution.Context).Rows!;
        row.MoveNext();
        return BoundValue.Of(row.Current[0], type);
    }
}
