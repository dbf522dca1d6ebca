using System.Text;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Writes planned expressions over the rows of some relations as SQL, for another instance. Values become parameters of their exact types. What was written is read again and must come out as what it was made of: an
/// expression for which that fails is left to its owner, who computes it at home. So nothing here has to be complete to be right.
/// </summary>
/// <param name="isAlone">There will be one relation only, which needs no alias.</param>
internal sealed class FragmentText(CatalogSnapshot catalog, Predicate<ClusterFeature> allKnow, bool isAlone)
{
    private readonly List<FragmentParameter> parameters = [];
    private readonly List<(BoundRange Range, string Name)> relations = [];
    private readonly List<VirtualTableDef> brought = [];
    private bool? hasAllFunctions;

    /// <summary>Casts that convert nothing are written. A place adds most of them by itself, but not one such as <c>a::bigint</c>.</summary>
    private bool castsRelabels;

    public IReadOnlyList<FragmentParameter> Parameters => parameters;

    public bool IsAlone => isAlone;

    /// <summary>True once an expression was written whose value depends on the session's time zone.</summary>
    public bool UsesTimeZone { get; private set; }

    /// <summary>False while a member runs an earlier release.</summary>
    public bool HaveAllThisVersion => hasAllFunctions ??= allKnow(ClusterFeature.LaterFunctions);

    /// <summary>True when all members can receive values of a type.</summary>
    public bool CanCarry(SqlType type) => Fragment.CanCarry(type) && (!type.ComesLast || HaveAllThisVersion);

    /// <summary>Adds a table or brought rows; gives what columns are said by, and the text for FROM.</summary>
    public (BoundRange Range, string From) Add(Relation relation)
    {
        var range = new BoundRange($"t{relations.Count}", [.. relation.Columns.Select(column => new RangeColumn(column.Name, column.Type))]);

        // A place finds types in the database of the relations. A fragment over exchanged rows may name no table.
        bool tellsDatabase = catalog.Path.Database != DatabaseDef.FirstOid && (relation is TableDef || HaveAllThisVersion);
        string database = tellsDatabase ? Quote(catalog.Database.Name) + "." : "";
        string name = $"{database}{Quote(relation.Schema)}.{Quote(relation.Name)}{(isAlone ? "" : " AS " + range.Alias)}";
        relations.Add((range, name));
        if (relation is VirtualTableDef rows)
        {
            brought.Add(rows);
        }

        return (range, name);
    }

    /// <summary>Adds a subquery with columns <c>c0</c>, <c>c1</c>, ... of these types; the caller writes its text.</summary>
    public BoundRange AddSubquery(SqlType[] types) => Add(new VirtualTableDef
    {
        Oid = 0,
        Schema = BroughtRows.Schema,
        Name = $"q{relations.Count}",
        Columns = [.. types.Select((type, i) => new ColumnDef($"c{i}", type))],
        Rows = _ => throw new InvalidOperationException("the relation only stands for a subquery while expressions are checked"),
    }).Range;

    /// <summary>The name of a built-in aggregate. It gets its schema if a place could take it for a stored one.</summary>
    public string BuiltIn(string name) => catalog.StoredRoutines.Has(name) ? $"pg_catalog.{name}" : name;

    /// <summary>What follows the name of an aggregate without DISTINCT and ORDER BY: arguments and FILTER. Null when they cannot be written.</summary>
    public string? Operands(AggregateCall call, PlacedRows rows)
    {
        string?[] arguments = [.. call.Arguments.Select(argument => Of(rows.Over(argument)))];
        if (arguments.Contains(null))
        {
            return null;
        }

        string listed = $"({(arguments.Length == 0 ? "*" : string.Join(", ", arguments))})";
        return call.Filter is null ? listed : Of(rows.Over(call.Filter)) is { } filter ? $"{listed} FILTER (WHERE {filter})" : null;
    }

    /// <summary>An ORDER BY clause that names its keys by their numbers. Empty without keys.</summary>
    /// <param name="placeOf">Gives the place of a key in the select list.</param>
    public static string OrderBy(IReadOnlyList<BoundSortKey> keys, Func<BoundExpression, int> placeOf) => keys.Count == 0 ? ""
        : " ORDER BY " + string.Join(", ", keys.Select(key => $"{placeOf(key.Expression) + 1}{Direction(key)}"));

    public string Column(BoundColumn column) => (isAlone ? "" : column.Range.Alias + ".") + Quote(column.Name);

    /// <summary>How much there is, for <see cref="BackTo"/>.</summary>
    public (int Relations, int Brought, int Parameters) Mark() => (relations.Count, brought.Count, parameters.Count);

    /// <summary>Forgets what was added since.</summary>
    public void BackTo((int Relations, int Brought, int Parameters) mark)
    {
        relations.RemoveRange(mark.Relations, relations.Count - mark.Relations);
        brought.RemoveRange(mark.Brought, brought.Count - mark.Brought);
        parameters.RemoveRange(mark.Parameters, parameters.Count - mark.Parameters);
    }

    /// <summary>A new parameter.</summary>
    public string Parameter(BoundExpression value, SqlType type)
    {
        parameters.Add(new FragmentParameter(value, type));
        return string.Create(System.Globalization.CultureInfo.InvariantCulture, $"${parameters.Count}");
    }

    /// <summary>The expression, whose columns are of the relations, as SQL; null when it cannot be computed elsewhere with certainty of the same result.</summary>
    public string? Of(BoundExpression expression)
    {
        if (expression is BoundColumn column)
        {
            return Column(column);
        }

        if (EarlyValues.MayFailInVain(expression) || !Fragment.CanCarry(expression.Type)
            || !(IsSameInAllVersions(expression) || HaveAllThisVersion))
        {
            return null;
        }

        return TryWrite(expression, castsRelabels: false)
            ?? (ExpressionRewriter.Any(expression, part => part is BoundRelabel) && HaveAllThisVersion
                ? TryWrite(expression, castsRelabels: true)
                : null);
    }

    private string? TryWrite(BoundExpression expression, bool castsRelabels)
    {
        int before = parameters.Count;
        var text = new StringBuilder();
        this.castsRelabels = castsRelabels;
        if (Write(expression, text) && MeansTheSame(expression, text.ToString(), before))
        {
            return text.ToString();
        }

        parameters.RemoveRange(before, parameters.Count - before);
        return null;
    }

    /// <summary>Earlier versions lack functions, types and the time zone, and have other answers for some. Plain comparisons are alike.</summary>
    private static bool IsSameInAllVersions(BoundExpression expression) => !ExpressionRewriter.Any(expression, part =>
        (part.Type.Element ?? part.Type).Kind == DatumKind.Custom
        || part is BoundQuantified or BoundArray or BoundWindowCall or BoundCase { Operand: not null }
        || (part is BoundCall or BoundCast or BoundSubscript or BoundRow or BoundNullIf && !EarlyValues.Include(part)));

    /// <summary>A fragment sorts NULL before all values unless it says otherwise.</summary>
    private static string Direction(BoundSortKey key) =>
        (key.Descending ? " DESC" : "") + (key.NullsFirst != key.Descending ? "" : key.NullsFirst ? " NULLS FIRST" : " NULLS LAST");

    /// <summary>True for an aggregate that depends on no setting of the session.</summary>
    private static bool IsPlain(ResolvedFunction aggregate) => aggregate.Name
        is "count" or "sum" or "avg" or "min" or "max" or "string_agg" or "array_agg" or "bool_and" or "bool_or" or "every" or "bit_and"
        or "bit_or" or "bit_xor" or "stddev" or "stddev_pop" or "stddev_samp" or "variance" or "var_pop" or "var_samp";

    private static string Quote(string name) => $"\"{name.Replace("\"", "\"\"")}\"";

    private bool MeansTheSame(BoundExpression expression, string text, int firstParameter)
    {
        try
        {
            SqlType[] types = [.. parameters.Select(parameter => parameter.Type)];
            var options = new BindOptions { IsFragment = true, Brought = brought };
            var binder = new Binder(catalog, FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default), types, options);
            BoundStatement bound = binder.Bind(SqlParser.ParseStatement($"SELECT {text} FROM {string.Join(", ", relations.Select(relation => relation.Name))}"));
            if (bound is not BoundQuery { Body: BoundSelect { From: { } from } select } || select.IsGrouped != expression is BoundAggregate)
            {
                return false;
            }

            int next = firstParameter;
            BoundRange[] ranges = new BoundRange[relations.Count];
            for (int i = ranges.Length - 1; i >= 0; i--)
            {
                ranges[i] = ((BoundLeaf)(i > 0 ? ((BoundJoin)from).Right : from)).Range;
                from = i > 0 ? ((BoundJoin)from).Left : from;
            }

            BoundExpression wanted = ExpressionRewriter.Rewrite(expression, part => part switch
            {
                BoundColumn column => new BoundColumn(ranges[relations.FindIndex(relation => relation.Range == column.Range)], column.Column, column.Type),
                _ when EarlyValues.Include(part) => new BoundParameter(next++, part.Type),
                _ => null,
            });
            return select.Targets[0].Expression.Equals(wanted);
        }
        catch (DbException)
        {
            return false;
        }
    }

    private bool Write(BoundExpression expression, StringBuilder text)
    {
        StackGuard.Check();
        switch (expression)
        {
            case BoundColumn column:
                text.Append(Column(column));
                return true;
            case var value when EarlyValues.Include(value):
                text.Append(Parameter(expression, expression.Type));
                return CanCarry(expression.Type);
            case BoundComparison { Left: BoundRow { Names: null } left, Right: BoundRow { Names: null } right } rows:
                return WriteAll(text, "(ROW(", ", ", $") {Conditions.Sign(rows.Operator)} ", [.. left.Fields])
                    && WriteAll(text, "ROW(", ", ", "))", [.. right.Fields]);
            case BoundComparison comparison:
                return WriteAll(text, "(", $" {Conditions.Sign(comparison.Operator)} ", ")", comparison.Left, comparison.Right);
            case BoundDistinctFrom distinct:
                return WriteAll(text, "(", distinct.Negated ? " IS NOT DISTINCT FROM " : " IS DISTINCT FROM ", ")", distinct.Left, distinct.Right);
            case BoundAnd and:
                return WriteAll(text, "(", " AND ", ")", [.. and.Operands]);
            case BoundOr or:
                return WriteAll(text, "(", " OR ", ")", [.. or.Operands]);
            case BoundNot not:
                return WriteAll(text, "(NOT ", "", ")", not.Operand);
            case BoundIsNull test:
                return WriteAll(text, "(", "", test.Negated ? " IS NOT NULL)" : " IS NULL)", test.Operand);
            case BoundIsBool test:
                return WriteAll(text, "(", "", $" IS {(test.Negated ? "NOT " : "")}{test.Value switch { true => "TRUE", false => "FALSE", null => "UNKNOWN" }})", test.Operand);
            case BoundInList list:
                return WriteAll(text, "(", "", list.Negated ? " NOT IN " : " IN ", list.Operand) && WriteAll(text, "(", ", ", "))", [.. list.Items]);
            case BoundQuantified { Comparison: { } comparison } any:
                return WriteAll(text, "(", $" {Conditions.Sign(comparison)} {(any.IsAll ? "ALL" : "ANY")} (", "))", any.Left, any.Array);
            case BoundArray { IsNested: false, Elements.Count: > 0 } array:
                return WriteAll(text, "ARRAY[", ", ", "]", [.. array.Elements]);
            default:
                return WriteCompound(expression, text);
        }
    }

    private bool WriteCompound(BoundExpression expression, StringBuilder text)
    {
        bool isZoned = ZonedExpressions.Include(expression);
        UsesTimeZone |= isZoned;
        switch (expression)
        {
            case BoundCall { Operator: { } sign, Arguments: [var left, var right] } call when NarrowArithmetic.IsChecked(call):
                return WriteChecked(text.Append('('), left) && WriteChecked(text.Append($" {sign} "), right) && text.Append(')').Length > 0;
            case BoundCall { Operator: { } sign, Arguments.Count: 2 } call
                when call.Function.Volatility == Volatility.Immutable || TrigramFunctions.IsTest(sign) || isZoned:
                return WriteAll(text, "(", $" {sign} ", ")", [.. call.Arguments]);
            case BoundCall { Function.Volatility: Volatility.Immutable, Operator: { } sign, Arguments.Count: 1 } call:
                return WriteAll(text, $"({sign} ", "", ")", [.. call.Arguments]);
            case BoundCall { Operator: null } call when call.Function.Volatility == Volatility.Immutable || isZoned:
                return WriteAll(text, $"{Quote(call.Function.Name)}(", ", ", ")", [.. call.Arguments]);
            case BoundCast { TypeModifier: -1 } cast when cast.Cast.Volatility == Volatility.Immutable || isZoned:
                return cast.IsExplicit && !cast.Type.IsArray ? WriteAll(text, "CAST(", "", $" AS {cast.Type.Name})", cast.Operand) : Write(cast.Operand, text);
            case BoundCast { IsExplicit: true, Cast.Volatility: Volatility.Immutable, Type.IsArray: false } sized:
                return WriteAll(text, "CAST(", "", $" AS {TypeModifier.Format(sized.Type.Oid, sized.TypeModifier)})", sized.Operand);
            case BoundAggregate aggregate:
                return IsPlain(aggregate.Function) && WriteAggregate(aggregate, text);
            case BoundWindowCall window:
                // Each row would carry the collected values of its whole frame.
                return (window.Aggregate is not { } over || (IsPlain(over) && over.Name is not ("array_agg" or "string_agg")))
                    && WriteWindowCall(window, text);
            case BoundRelabel relabel:
                return castsRelabels && !relabel.Type.IsArray
                    ? WriteAll(text, "CAST(", "", $" AS {relabel.Type.Name})", relabel.Operand)
                    : Write(relabel.Operand, text);
            case BoundCoalesce coalesce:
                return WriteAll(text, "COALESCE(", ", ", ")", [.. coalesce.Operands]);
            case BoundGreatest greatest:
                return WriteAll(text, greatest.IsLeast ? "LEAST(" : "GREATEST(", ", ", ")", [.. greatest.Operands]);
            case BoundNullIf { Condition: BoundComparison equal } nullIf:
                return WriteAll(text, "NULLIF(", ", ", ")", nullIf.Value, equal.Right);
            case BoundCase choice:
                return WriteAll(text, choice.Operand is null ? "CASE" : "CASE ", "", "", choice.Operand is null ? [] : [choice.Operand])
                    && choice.Whens.All(when => WriteAll(
                        text, " WHEN ", " THEN ", "",
                        choice.Operand is not null && when.Condition is BoundComparison test ? test.Right : when.Condition, when.Result))
                    && (choice.Else is null || WriteAll(text, " ELSE ", "", "", choice.Else)) && text.Append(" END").Length > 0;
            default:
                return false;
        }
    }

    /// <summary>An operand of arithmetic that checks its range. A fragment checks it only if all operands are cast.</summary>
    private bool WriteChecked(StringBuilder text, BoundExpression operand) => operand is BoundCall call && NarrowArithmetic.IsChecked(call)
        ? Write(operand, text)
        : WriteAll(text, "CAST(", "", $" AS {operand.Type.Name})", operand);

    private bool WriteAggregate(BoundAggregate call, StringBuilder text) =>
        WriteAll(
            text, $"{call.Function.Name}({(call.IsDistinct ? "DISTINCT " : "")}", ", ", call.Arguments.Count == 0 ? "*" : "",
            [.. call.Arguments])
        && WriteOrder(call.OrderBy, text) && WriteFilter(call.Filter, text.Append(')'));

    /// <summary>The filter gets its parameters last, in the order of <see cref="ExpressionRewriter"/>.</summary>
    private bool WriteWindowCall(BoundWindowCall call, StringBuilder text)
    {
        (BoundWindow window, var over) = (call.Window, new StringBuilder(" OVER ("));
        string end = call is { Aggregate: not null, Arguments.Count: 0 } ? "*)" : ")";
        bool isWritten = WriteAll(text, $"{(call.Function ?? call.Aggregate)!.Name}(", ", ", end, [.. call.Arguments])
            && WriteAll(over, window.PartitionBy.Count == 0 ? "" : "PARTITION BY ", ", ", "", [.. window.PartitionBy])
            && WriteOrder(window.OrderBy, over) && WriteFrame(window, over) && WriteFilter(call.Filter, text);
        text.Append(over).Append(')');
        return isWritten;
    }

    private bool WriteFrame(BoundWindow window, StringBuilder text)
    {
        if (new Plans.WindowFrame(window.Mode, window.Start, window.End, window.Exclusion) == Plans.WindowFrame.Default)
        {
            return true;
        }

        // A day before a moment depends on the time zone.
        UsesTimeZone |= window is { Mode: FrameMode.Range, OrderBy: [var key] } && key.Expression.Type == SqlType.TimestampTz;
        bool WriteBound(string before, BoundFrameBound bound) => WriteAll(text, before, "", bound.Kind switch
        {
            FrameBoundKind.UnboundedPreceding => "UNBOUNDED PRECEDING",
            FrameBoundKind.Preceding => " PRECEDING",
            FrameBoundKind.CurrentRow => "CURRENT ROW",
            FrameBoundKind.Following => " FOLLOWING",
            _ => "UNBOUNDED FOLLOWING",
        }, bound.Offset is null ? [] : [bound.Offset]);

        bool isWritten = WriteBound($" {window.Mode.ToString().ToUpperInvariant()} BETWEEN ", window.Start)
            && WriteBound(" AND ", window.End);
        text.Append(window.Exclusion switch
        {
            FrameExclusion.CurrentRow => " EXCLUDE CURRENT ROW",
            FrameExclusion.Group => " EXCLUDE GROUP",
            FrameExclusion.Ties => " EXCLUDE TIES",
            _ => "",
        });
        return isWritten;
    }

    private bool WriteOrder(IReadOnlyList<BoundSortKey> keys, StringBuilder text) =>
        keys.Index().All(key => WriteAll(text, key.Index == 0 ? " ORDER BY " : ", ", "", Direction(key.Item), key.Item.Expression));

    private bool WriteFilter(BoundExpression? filter, StringBuilder text) =>
        filter is null || WriteAll(text, " FILTER (WHERE ", "", ")", filter);

    private bool WriteAll(StringBuilder text, string before, string between, string behind, params ReadOnlySpan<BoundExpression> parts)
    {
        text.Append(before);
        for (int i = 0; i < parts.Length; i++)
        {
            text.Append(i > 0 ? between : "");
            if (!Write(parts[i], text))
            {
                return false;
            }
        }

        text.Append(behind);
        return true;
    }
}
