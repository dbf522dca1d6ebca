using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Gives a syntax tree its meaning: resolves names in scopes, types, operators, casts and parameters, expands <c>*</c>, views and
/// defaults, and checks PostgreSQL's rules of grouping. One object binds one statement; use it once, by one thread.
///
/// Parameters: declared types win; the others take the type of the first place that says one; text when nothing does; 42P18 for
/// a number that is never used.
/// </summary>
public sealed partial class Binder
{
    /// <summary>Deepest nesting of expressions and queries; deeper ones get 54001 instead of overflowing the stack.</summary>
    private const int MaxDepth = SqlParser.MaxDepth + 700;

    private readonly FunctionTable functions;
    private readonly EvaluationContext context;
    private readonly List<RelationAccess> accesses = [];
    private readonly List<ViewDef> openViews = [];
    private CatalogSnapshot catalog;
    private SqlType?[] parameters;
    private int depth;
    private int entered;

    /// <param name="catalog">What names stand for.</param>
    /// <param name="functions">Functions, aggregates and window functions.</param>
    /// <param name="context">For reading literals (time zone, names of relations).</param>
    /// <param name="parameterTypes">Declared types of $1..$n; null or <c>unknown</c> where the client left them open.</param>
    public Binder(CatalogSnapshot catalog, FunctionTable functions, EvaluationContext context, IReadOnlyList<SqlType?>? parameterTypes = null)
    {
        this.catalog = catalog;
        this.functions = functions;
        this.context = context;
        parameters = parameterTypes is null or { Count: 0 } ? [] : ValueTypesOf(parameterTypes);
    }

    /// <summary>Gets, when it is there, where the statement's own text names a relation to read from: not what is within views.</summary>
    internal List<(NamedSource Source, Relation Relation)>? Sources { get; set; }

    /// <summary>Gets, when it is there, what the stars of the statement's own text stand for now.</summary>
    internal List<(StarExpr Star, string Columns)>? Stars { get; set; }

    /// <summary>The one column that an UPDATE of ALTER TABLE computes; null for other statements.</summary>
    internal ColumnDef? FilledColumn { get; set; }

    /// <summary>Relations of a fragment that are in no catalog (<see cref="BroughtRows"/>).</summary>
    internal IReadOnlyList<VirtualTableDef> Brought { get; init; } = [];

    /// <summary>Relations that were named so far, those inside of views and policies included.</summary>
    internal IReadOnlyList<RelationAccess> Accesses => accesses;

    /// <summary>Binds SELECT, INSERT, UPDATE or DELETE; 0A000 for anything else.</summary>
    public BoundStatement Bind(Statement statement)
    {
        if (parameters.Length < statement.ParameterCount)
        {
            Array.Resize(ref parameters, statement.ParameterCount);
        }

        newTable = statement.NewTable;
        BoundStatement bound = BindStatement(statement, null);
        StatementOptions.InferParameters(statement, parameters);
        bound.Ctes = sharedViews.Count == 0 ? bound.Ctes : [.. sharedViews, .. bound.Ctes];
        CheckWritingCtes(bound);
        bound.Accesses = accesses;
        bound.ParameterTypes = FinishParameters(statement.ParameterCount);
        bound.WideParameterTypes = WideParameterTypes(bound.ParameterTypes);
        return bound;
    }

    /// <summary>
    /// Binds an expression over the columns of one table (CHECK, a predicate of COPY ... WHERE); of type bool when
    /// <paramref name="type"/> says so.
    /// </summary>
    public BoundExpression BindTableExpression(Expr expression, BoundRange range, SqlType? type = null)
    {
        var scope = new Scope(null);
        scope.Add(range, 0);
        var frame = new ExpressionFrame(scope, "check constraints");
        BoundExpression bound = BindExpression(expression, frame);
        return type is null ? ResolveUnknown(bound) : CoerceTo(bound, type, -1, CastContext.Implicit, expression.Position);
    }

    /// <summary>Binds an expression without any columns to a type by assignment (DEFAULT, arguments of EXECUTE and CALL).</summary>
    public BoundExpression BindConstantExpression(Expr expression, SqlType? type, int modifier = -1, string? column = null)
    {
        var frame = new ExpressionFrame(new Scope(null), "DEFAULT expressions");

        // a statement that changes the catalog may have found the type before it loaded the catalog again
        type = type is { IsUserDefined: true } ? catalog.FindType(type.Oid) ?? type : type;
        BoundExpression bound = BindExpression(expression, frame);
        return type is null ? ResolveUnknown(bound)
            : column is null ? CoerceTo(bound, type, modifier, CastContext.Assignment, expression.Position)
            : CoerceStored(bound, type, modifier, expression.Position, $"column \"{column}\" is of type {TypeNames.Display(type)} but default expression is of type {TypeNames.Display(bound.Type)}");
    }

    /// <summary>A table as a FROM item: its columns at their ordinals, hidden ones included.</summary>
    public static BoundTableSource TableSource(TableDef table, string? alias = null, TableIndex? indexedBy = null) =>
        new(new BoundRange(alias ?? table.Name, RangeColumns(table)) { Table = table.Partition is null ? null : table }, table) { IndexedBy = indexedBy };

    private static RangeColumn[] RangeColumns(Relation relation)
    {
        var columns = new RangeColumn[relation.Columns.Count];
        for (int i = 0; i < columns.Length; i++)
        {
            ColumnDef column = relation.Columns[i];
            int ordinal = relation is TableDef { Partition: { Parent: not null } partition } ? partition.OwnOrdinal(i) : i;
            columns[i] = new RangeColumn(column.Name, column.Type, column.TypeModifier, column.IsHidden, relation.Oid, (short)(ordinal + 1));
        }

        return columns;
    }

    private BoundStatement BindStatement(Statement statement, Scope? parent)
    {
        StackGuard.Check();
        return statement switch
        {
            QueryStatement query => BindQuery(query.Query, parent, true),
            InsertStatement insert => BindInsert(insert, parent),
            UpdateStatement update => BindUpdate(update, parent),
            DeleteStatement delete => BindDelete(delete, parent),
            MergeStatement merge => BindMerge(merge, parent),
            DeclareCursorStatement declare => BindCursor(declare),
            _ => throw new DbException(SqlStates.FeatureNotSupported, "this statement cannot be prepared as a query", position: statement.Position),
        };
    }

    private SqlType[] FinishParameters(int count)
    {
        var types = new SqlType[Math.Max(count, parameters.Length)];
        for (int i = 0; i < types.Length; i++)
        {
            types[i] = (i < parameters.Length ? parameters[i] : null)
                ?? throw new DbException(SqlStates.IndeterminateDatatype, $"could not determine data type of parameter ${i + 1}");
        }

        return types;
    }

    /// <summary>Guards against stack overflow; every recursive entry pairs it with <see cref="Leave"/>.</summary>
    private void Enter(int position)
    {
        RunningStatement.ThrowIfCancelled(++entered);
        if (++depth > MaxDepth || !System.Runtime.CompilerServices.RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", position: position);
        }
    }

    private void Leave() => depth--;

    private RelationAccess Touch(Relation relation, bool reads, bool writes)
    {
        accesses.Add(new RelationAccess(relation, reads, writes) { ViewOwner = ViewOwner });
        return accesses[^1];
    }

    /// <summary>With whose rights the query at hand reads; null for those of who runs the statement.</summary>
    private uint? ViewOwner => openViews is [.., { Options.IsInvoker: false } view] ? view.Owner : null;

    private static DbException Error(string state, string message, int position, string? hint = null) => new(state, message, hint: hint, position: position);
}

/// <summary>What expressions at one place of a statement may hold.</summary>
/// <param name="scope">Names that are visible.</param>
/// <param name="place">The place's name in messages: <c>WHERE</c>, <c>JOIN conditions</c>.</param>
internal sealed class ExpressionFrame(Scope scope, string place)
{
    public Scope Scope { get; } = scope;

    public string Place { get; } = place;

    /// <summary>Aggregates may stand here; found ones set <see cref="HasAggregates"/>.</summary>
    public bool AllowAggregates { get; init; }

    /// <summary>Window calls may stand here.</summary>
    public bool AllowWindows { get; init; }

    /// <summary>Set-returning calls may stand here.</summary>
    public bool AllowSets { get; init; }

    /// <summary>Named windows of the SELECT.</summary>
    public IReadOnlyDictionary<string, WindowSpec>? Windows { get; init; }

    public bool HasAggregates { get; set; }

    public bool HasWindows { get; set; }

    public bool HasSets { get; set; }
}
