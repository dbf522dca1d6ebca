using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The entry point of binding, which turns a syntax tree into a bound tree. Binding resolves names, types, operators, casts and
/// parameters, and expands <c>*</c>, views and defaults. One object binds one statement or expression, on one thread.
/// The work is done by one static class for each clause; they receive a <see cref="Scope"/> or a <see cref="BindingContext"/>.
/// </summary>
public sealed class Binder
{
    private readonly CatalogSnapshot catalog;
    private readonly StatementBinding shared;

    /// <param name="catalog">The catalog, with the search path along which names are resolved.</param>
    /// <param name="functions">The built-in functions, aggregates and window functions.</param>
    /// <param name="evaluation">The settings for parsing literals and folding constants.</param>
    /// <param name="parameterTypes">The declared types of $1..$n; null or <c>unknown</c> where the client left them open.</param>
    public Binder(
        CatalogSnapshot catalog, FunctionTable functions, EvaluationContext evaluation, IReadOnlyList<SqlType?>? parameterTypes = null)
        : this(catalog, functions, evaluation, parameterTypes, null)
    {
    }

    internal Binder(
        CatalogSnapshot catalog, FunctionTable functions, EvaluationContext evaluation, IReadOnlyList<SqlType?>? parameterTypes,
        BindOptions? options)
    {
        this.catalog = catalog;
        shared = new StatementBinding(functions, evaluation, new StatementParameters(parameterTypes, catalog), options ?? BindOptions.None)
        {
            Size = new BoundSize(),
        };
    }

    /// <summary>What the bound text uses. After an error, what was found before the error.</summary>
    internal StatementUses Uses => shared.Uses;

    internal BoundSize Size => shared.Size;

    /// <summary>Returns a table as a FROM item, with all its columns at their ordinals, including hidden ones.</summary>
    public static BoundTableSource TableSource(TableDef table, string? alias = null, TableIndex? indexedBy = null)
    {
        var range = new BoundRange(alias ?? table.Name, Ranges.ColumnsOfRelation(table)) { Table = table.Partition is null ? null : table };
        return new BoundTableSource(range, table) { IndexedBy = indexedBy };
    }

    /// <summary>Binds SELECT, INSERT, UPDATE, DELETE, MERGE or DECLARE CURSOR; 0A000 for any other statement.</summary>
    public BoundStatement Bind(Statement statement)
    {
        var context = new BindingContext(shared, catalog) { NewTable = statement.NewTable };
        shared.Parameters.Reserve(statement.ParameterCount);
        BoundStatement bound = StatementBinder.Bind(context, statement, null);
        shared.Parameters.InferFromOptions(statement);
        if (shared.SharedViews is { } views)
        {
            bound.Ctes = [.. views, .. bound.Ctes];
        }

        if (shared.WritingCtes is { } writes)
        {
            WithBinder.CheckWritingCtes(context, bound, writes);
        }

        (bound.Accesses, bound.HasTextOfUsers) = (Uses.Accesses, Uses.HasTextOfUsers);
        bound.ParameterTypes = shared.Parameters.Finish();
        bound.WideParameterTypes = shared.Parameters.Widened(bound.ParameterTypes);
        return bound;
    }

    /// <inheritdoc cref="StoredExpressionBinder.BindTableExpression"/>
    public BoundExpression BindTableExpression(Expr expression, BoundRange range, SqlType? type = null) =>
        StoredExpressionBinder.BindTableExpression(Start(), expression, range, type);

    /// <inheritdoc cref="StoredExpressionBinder.BindConstantExpression"/>
    public BoundExpression BindConstantExpression(Expr expression, SqlType? type, int modifier = -1, string? column = null) =>
        StoredExpressionBinder.BindConstantExpression(Start(), expression, type, modifier, column);

    /// <summary>Returns for each column whether it can be written, or null if rows cannot even be deleted.</summary>
    /// <param name="instead">The events whose INSTEAD OF triggers count.</param>
    internal static bool[]? WritableColumns(CatalogSnapshot catalog, Relation? relation, TriggerKind instead = TriggerKind.None)
    {
        if (relation is not ViewDef)
        {
            return relation is TableDef ? [.. relation.Columns.Select(_ => true)] : null;
        }

        try
        {
            var binder = new Binder(catalog.OfTexts, FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default));
            var named = new NamedSource(new ObjectName([relation.Schema, relation.Name]));
            WrittenRelation written = WriteTargetBinder.Bind(binder.Start(), named, new WriteIntent("update", Reads: false, instead));
            return [.. relation.Columns.Select((_, i) => written.OrdinalOf(i) >= 0)];
        }
        catch (DbException error) when (error.SqlState != SqlStates.QueryCanceled)
        {
            return null;
        }
    }

    /// <summary>Binds a statement of a DO block, whose other statements may still give types to parameters.</summary>
    /// <param name="types">The types of the block's values. The types that this statement infers are filled in.</param>
    /// <returns>The statement's columns, or null if it has none.</returns>
    internal IReadOnlyList<ResultColumn>? BindInBlock(Statement statement, SqlType?[] types)
    {
        shared.Parameters.UseTypesOfBlock(types);
        return StatementBinder.Bind(Start(), statement, null).ResultColumns;
    }

    /// <inheritdoc cref="StoredExpressionBinder.BindGenerated"/>
    internal BoundCheck[] BindGenerated(TableDef table, BoundRange range) => StoredExpressionBinder.BindGenerated(Start(), table, range);

    /// <summary>Binds one generated column.</summary>
    internal BoundExpression BindGenerated(TableDef table, BoundRange range, ColumnDef column) =>
        StoredExpressionBinder.BindGeneratedColumn(Start(), table, range, column);

    /// <inheritdoc cref="StoredExpressionBinder.BindIndexExpression"/>
    internal BoundExpression BindIndexExpression(Expr expression, BoundRange range, bool isPredicate) =>
        StoredExpressionBinder.BindIndexExpression(Start(), expression, range, isPredicate);

    /// <inheritdoc cref="StoredExpressionBinder.BindDomainCheck"/>
    internal BoundExpression BindDomainCheck(Expr condition, BoundExpression value) =>
        StoredExpressionBinder.BindDomainCheck(Start(), condition, value);

    /// <inheritdoc cref="StoredExpressionBinder.BindBoundValue"/>
    internal BoundExpression BindBoundValue(Expr value, SqlType type, int modifier, string key) =>
        StoredExpressionBinder.BindBoundValue(Start(), value, type, modifier, key);

    /// <inheritdoc cref="StoredExpressionBinder.BindTriggerCondition"/>
    internal BoundExpression BindTriggerCondition(string when, TableDef table) =>
        StoredExpressionBinder.BindTriggerCondition(Start(), when, table);

    /// <inheritdoc cref="StoredExpressionBinder.BindCopyCondition"/>
    internal BoundExpression BindCopyCondition(Expr condition, BoundRange table) =>
        StoredExpressionBinder.BindCopyCondition(Start(), condition, table);

    /// <inheritdoc cref="StoredExpressionBinder.BindPart"/>
    internal BoundExpression BindPart(Expr expression, BoundRange? range) => StoredExpressionBinder.BindPart(Start(), expression, range);

    /// <inheritdoc cref="PolicyBinder.BindPolicy"/>
    internal BoundExpression BindPolicy(string text, string tableName, BoundRange range) =>
        PolicyBinder.BindPolicy(Start(), text, tableName, range);

    private BindingContext Start() => new(shared, catalog);
}
