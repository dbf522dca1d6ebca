using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>One statement of a block, with the query or write that carries it out.</summary>
internal sealed record BlockStep(BlockStatement Source, PlannedStatement Planned, IReadOnlyList<ResultColumn>? Columns)
{
    /// <summary>Of an IF.</summary>
    public IReadOnlyList<BlockStep> Then { get; init; } = [];

    /// <summary>Of an IF.</summary>
    public IReadOnlyList<BlockStep> Else { get; init; } = [];

    /// <summary>Why the statement could not be bound; thrown when it is reached.</summary>
    public DbException? Error { get; init; }
}

/// <summary>
/// A DO block whose names and types are checked against one catalog.
///
/// 1. All statements take the same array of values as their parameters: the block's $1..$n, then its variables from the last to the first.
/// 2. The types of parameters and of the result are known before anything runs, whichever branches are taken.
/// 3. A missing table, column or function inside of an IF is an error only when it is reached: scripts test for them in the condition.
/// </summary>
internal sealed class BlockPlan
{
    private readonly Statement whole;
    private readonly EvaluationContext evaluation;
    private readonly SqlType?[] types;

    /// <summary>Throws the errors of binding; 42804 when the types of RETURN QUERY, or of a repeated LET, disagree.</summary>
    /// <param name="whole">A block, or EXPLAIN of one.</param>
    /// <param name="declared">Types of parameters; null where they are to be inferred.</param>
    public BlockPlan(Statement whole, IReadOnlyList<SqlType?> declared, CatalogState catalog, EvaluationContext evaluation)
    {
        this.whole = whole;
        this.evaluation = evaluation;
        Catalog = catalog;
        DoStatement block = BlockOf(whole)!;
        int count = Math.Max(declared.Count, whole.ParameterCount);
        types = [.. declared, .. new SqlType?[count - declared.Count + block.VariableCount]];
        Steps = BindBody(block.Body, isConditional: false);
        StatementOptions.InferParameters(whole, types);
        for (int i = 0; i < types.Length; i++)
        {
            types[i] ??= SqlType.Text;
        }

        ParameterTypes = [.. types.Take(count).Select((type, i) => declared.ElementAtOrDefault(i) ?? NarrowIntegers.Wide(type!))];
    }

    public CatalogState Catalog { get; }

    public IReadOnlyList<BlockStep> Steps { get; }

    /// <summary>The statements of the steps at all depths.</summary>
    public List<PlannedStatement> Statements { get; } = [];

    public IReadOnlyList<SqlType> ParameterTypes { get; }

    /// <summary>Null for a block without RETURN QUERY.</summary>
    public IReadOnlyList<ResultColumn>? Columns { get; private set; }

    /// <summary>The block that a statement runs or explains, else null.</summary>
    public static DoStatement? BlockOf(Statement statement) => (statement is ExplainStatement explain ? explain.Target : statement) as DoStatement;

    /// <summary>True when values of the one can be taken for those of the other: a column that was widened is no change.</summary>
    public static bool Agree(IReadOnlyList<ResultColumn>? left, IReadOnlyList<ResultColumn>? right) =>
        (left ?? []).Select(column => NarrowIntegers.Wide(column.Type)).SequenceEqual((right ?? []).Select(column => NarrowIntegers.Wide(column.Type)));

    /// <summary>The values that one run begins with.</summary>
    public Datum[] NewValues(Datum[] parameters) => [.. parameters, .. new Datum[types.Length - parameters.Length]];

    /// <summary>Picodata has one type of integers and one of text, so their kinds go together. Null for types that do not.</summary>
    private static SqlType? Shared(SqlType left, SqlType right) =>
        left == right ? left
        : left.IsInteger && right.IsInteger ? SqlType.Int8
        : left.IsString && right.IsString ? SqlType.Text
        : null;

    private static QueryStatement Select(IEnumerable<Expr> items) =>
        new(new Query(null, new SelectBody([.. items.Select(item => new SelectItem(item, null))], [], null), [], null, null, []));

    private static Statement StatementOf(BlockStatement source) => source switch
    {
        BlockLet let => new QueryStatement(let.Query),
        BlockReturn returned => new QueryStatement(returned.Query),
        BlockIf choice => Select([new CaseExpr(null, [new CaseWhen(choice.Condition, new LiteralExpr(Datum.True, SqlType.Bool))], null)]),
        BlockRaise raise => Select(raise.Arguments),
        _ => ((BlockDml)source).Statement,
    };

    private List<BlockStep> BindBody(IReadOnlyList<BlockStatement> body, bool isConditional)
    {
        StackGuard.Check();
        var steps = new List<BlockStep>();
        var variables = new Dictionary<string, SqlType>(StringComparer.Ordinal);
        foreach (BlockStatement source in body)
        {
            evaluation.ThrowIfCancelled();
            var planned = new PlannedStatement(StatementOf(source) with { OptionClause = whole.OptionClause }, types, null);
            Statements.Add(planned);
            try
            {
                steps.Add(Bind(source, planned, variables));
            }
            catch (DbException error) when (isConditional && error.SqlState is SqlStates.UndefinedTable or SqlStates.UndefinedColumn or SqlStates.UndefinedFunction)
            {
                steps.Add(new BlockStep(source, planned, null) { Error = error });
                break;
            }
        }

        return steps;
    }

    private BlockStep Bind(BlockStatement source, PlannedStatement planned, Dictionary<string, SqlType> variables)
    {
        var binder = new Binder(Catalog.Catalog, FunctionTable.BuiltIn, evaluation);
        var step = new BlockStep(source, planned, binder.BindInBlock(planned.Statement, types));
        switch (source)
        {
            case BlockLet let:
                Declare(let, step.Columns!, variables);
                break;
            case BlockReturn:
                Columns = Columns is null ? step.Columns : Merge(Columns, step.Columns!, source.Position);
                break;
            case BlockIf choice:
                return step with { Then = BindBody(choice.Body, isConditional: true), Else = BindBody(choice.Else, isConditional: true) };
        }

        return step;
    }

    private void Declare(BlockLet let, IReadOnlyList<ResultColumn> columns, Dictionary<string, SqlType> variables)
    {
        if (columns is not [{ Type: var type }])
        {
            throw new DbException(SqlStates.SyntaxError, "LET takes a query of one column", position: let.Position);
        }

        if (variables.TryGetValue(let.Name, out SqlType? before) && Shared(before, type) is null)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch,
                $"variable \"{let.Name}\" is already defined with type {before.DisplayName}, and its new value has type {type.DisplayName}",
                position: let.Position);
        }

        types[^let.Number] = variables[let.Name] = type;
    }

    private static ResultColumn[] Merge(IReadOnlyList<ResultColumn> first, IReadOnlyList<ResultColumn> next, int position)
    {
        return first.Count == next.Count
            ? [.. first.Zip(next, (left, right) => new ResultColumn(left.Name, Shared(left.Type, right.Type) ?? throw Mismatch()))]
            : throw Mismatch();

        DbException Mismatch() => new(
            SqlStates.DatatypeMismatch,
            "all RETURN QUERY statements of a block must have the same columns",
            $"This one has ({Names(next)}), those before it ({Names(first)}).",
            position: position);

        static string Names(IReadOnlyList<ResultColumn> columns) => string.Join(", ", columns.Select(column => column.Type.DisplayName));
    }
}
