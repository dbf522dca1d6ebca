using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// The state that all parts of one statement share while it is bound, including the views and stored expressions in it.
/// The collections are created on first use, because most statements need none of them.
/// </summary>
internal sealed class StatementBinding(
    FunctionTable functions, EvaluationContext evaluation, StatementParameters parameters, BindOptions options)
{
    /// <summary>The deepest nesting of expressions and queries. A deeper statement gets 54001 instead of overflowing the stack.</summary>
    private const int MaxDepth = SqlParser.MaxDepth + 700;

    private int depth;
    private int entered;

    public FunctionTable Functions { get; } = functions;

    public EvaluationContext Evaluation { get; } = evaluation;

    public StatementParameters Parameters { get; } = parameters;

    public BindOptions Options { get; } = options;

    public StatementUses Uses { get; } = new();

    public required BoundSize Size { get; init; }

    /// <summary>The number of views that were expanded inside other views.</summary>
    public int ExpandedViews { get; set; }

    /// <summary>The views that are read as common tables. None reads a later one.</summary>
    public List<BoundCte>? SharedViews { get; set; }

    /// <summary>The INSERT, UPDATE and DELETE statements that are items of WITH, at any depth.</summary>
    public List<(BoundStatement Write, CommonTable Syntax)>? WritingCtes { get; set; }

    /// <summary>The values that were checked against a domain, with that domain, for pg_typeof.</summary>
    public Dictionary<BoundExpression, SqlType>? DomainValues { get; set; }

    /// <summary>The values of columns after an assignment to a part, without the domain check. Only the last part is checked.</summary>
    public Dictionary<BoundExpression, BoundExpression>? UncheckedParts { get; set; }

    /// <summary>The definitions of called stored functions. Two calls are equal only if they share the definition object.</summary>
    public Dictionary<(StoredFunction, string), ResolvedFunction> StoredDefinitions => field ??= [];

    /// <summary>Checks for cancellation and stack overflow. Each recursive entry pairs it with <see cref="Leave"/>.</summary>
    public void Enter(int position)
    {
        RunningStatement.ThrowIfCancelled(++entered);
        Size.AddNode();
        if (++depth > MaxDepth || !StackGuard.HasRoom())
        {
            throw new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", position: position);
        }
    }

    public void Leave() => depth--;
}
