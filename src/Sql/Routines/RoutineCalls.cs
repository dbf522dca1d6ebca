using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Routines;

/// <summary>Runs the functions, procedures and DO blocks of one session, and keeps their plans. Used by one thread at a time.</summary>
internal sealed partial class RoutineCalls(IRoutineSession session, StatementMemory memory, RoutinePlans plans)
    : IRoutineCalls, ITriggerCalls
{
    /// <summary>Calls inside of each other. The stack that is left may end them sooner.</summary>
    private const int MostDepth = 1000;

    /// <summary>Bodies, and conversions, whose plans are kept.</summary>
    private const int MostKept = 512;

    private readonly Dictionary<(StoredFunction Function, string Variant), KeptBody> kept = [];
    private readonly Dictionary<(SqlType From, SqlType To, int Modifier), PlannedStatement> conversions = [];
    private readonly EvaluationContext evaluation = session.Evaluation;
    private Execution.ExecutionContext? spareContext;
    private (CalledFunction? Called, KeptBody? Body) lastCall;
    private int depth, statements;

    public IRoutineSession Session => session;

    public RoutinePlans Plans => plans;

    /// <summary>Counts the rows and notices that running calls hold outside of their statements.</summary>
    public StatementMemory Memory => memory;

    /// <summary>The call in PL/pgSQL that runs; null when none does.</summary>
    public PlInterpreter? Innermost { get; set; }

    /// <summary>Cursors that were given a name here.</summary>
    public long UnnamedCursors { get; set; }

    /// <summary>Before each statement of a body: throws 57014 after a cancel, and lets other sessions go first now and then.</summary>
    public void CountStatement()
    {
        evaluation.ThrowIfCancelled();
        if (++statements % 32 == 0)
        {
            RunningStatement.YieldIfLong();
        }
    }

    /// <summary>
    /// As in PostgreSQL, a body's literals keep the values of their first use in a session. A rented session has had other clients,
    /// so it reads them again when the time or the settings would give other values.
    /// </summary>
    public bool MayUseAgain(CachedPlan? plan) => !evaluation.IsAway || plan?.HasLiteralsOf(evaluation.Types) != false;

    /// <summary>A context in which one call evaluates its expressions without tables.</summary>
    public Execution.ExecutionContext RentContext()
    {
        Execution.ExecutionContext context = spareContext ?? new Execution.ExecutionContext(null!, evaluation, new StatementMemory(0));
        (spareContext, context.Memory.Limit) = (null, memory.Limit);
        return context;
    }

    public void ReturnContext(Execution.ExecutionContext context)
    {
        // A context that has had cells, locals or states may still refer to large values.
        if (context is { Cells: [], Locals: [], States: [] })
        {
            (context.Parameters, spareContext) = ([], context);
        }
        else
        {
            context.End();
        }
    }

    /// <summary>Calls a function or procedure. The result of one that has outputs is their value, or the record of them.</summary>
    /// <param name="arguments">One for each input, in their order.</param>
    public Datum Call(CalledFunction called, ReadOnlySpan<Datum> arguments) => Run(Frame(called, arguments), asksRight: true);

    /// <summary>The rows of a function that returns a set; they are all made before the first is given.</summary>
    public IEnumerable<Datum[]> Rows(CalledFunction called, Datum[] arguments)
    {
        RoutineFrame frame = Frame(called, arguments);
        Run(frame, asksRight: true);
        int width = called.Result.Type == SqlType.Record ? called.Result.Shape?.Types.Count ?? 0 : 0;
        return frame.Returned.Select(row => width == 0 ? [row] : row.IsNull ? new Datum[width] : row.AsRecord);
    }

    public IDisposable Enter(StoredFunction function)
    {
        session.Admit(function, asksRight: true);
        return session.Enter(function);
    }

    /// <summary>Runs the body of DO.</summary>
    public void RunBlock(string body)
    {
        var block = new StoredFunction { Name = StoredFunction.BlockName, Body = body, Language = StoredFunction.Plpgsql, ResultOid = SqlType.Void.Oid };
        var once = new KeptBody(block.Parsed);
        try
        {
            Run(new RoutineFrame(this, new CalledFunction(block, [], new VariableType(SqlType.Void)), once), asksRight: false);
        }
        finally
        {
            plans.Forget(once);
        }
    }

    /// <summary>The statement that converts its first parameter.</summary>
    public PlannedStatement Conversion(SqlType from, VariableType to)
    {
        if (!conversions.TryGetValue((from, to.Declared, to.Modifier), out PlannedStatement? planned))
        {
            var body = new SelectBody([new SelectItem(new ConversionExpr(from, to), "value")], [], null);
            planned = new PlannedStatement(new QueryStatement(new Query(null, body, [], null, null, [])), [], null);
            Keep(conversions, (from, to.Declared, to.Modifier), planned);
        }

        return planned;
    }

    private void Keep<TKey, TValue>(Dictionary<TKey, TValue> some, TKey key, TValue value)
        where TKey : notnull
    {
        if (some.Count >= MostKept)
        {
            some.Clear();
            plans.Clear();
        }

        some[key] = value;
    }

    private KeptBody KeptOf(CalledFunction called)
    {
        if (ReferenceEquals(lastCall.Called, called))
        {
            return lastCall.Body!;
        }

        if (!kept.TryGetValue((called.Function, called.Variant), out KeptBody? body))
        {
            Keep(kept, (called.Function, called.Variant), body = new KeptBody(called.Function.Parsed));
        }

        lastCall = (called, body);
        return body;
    }

    /// <summary>In SQL only inputs are variables, in PL/pgSQL all parameters.</summary>
    private RoutineFrame Frame(CalledFunction called, ReadOnlySpan<Datum> arguments)
    {
        var frame = new RoutineFrame(this, called, KeptOf(called));
        for (int i = 0, slot = 0, next = 0; i < called.Parameters.Count; i++)
        {
            bool isInput = called.Function.Parameters[i].IsInput;
            if (isInput || frame.Kept.Body.Block is not null)
            {
                frame.Values[slot] = isInput ? arguments[next++] : Datum.Null;
                frame.Types[slot] = called.Parameters[i].Type == SqlType.Record ? VariableType.Of(frame.Values[slot], SqlType.Record) : called.Parameters[i];
                slot++;
            }
        }

        return frame;
    }

    private Datum Run(RoutineFrame frame, bool asksRight)
    {
        if (depth >= MostDepth || !StackGuard.HasRoom())
        {
            throw RoutineErrors.TooDeep();
        }

        evaluation.ThrowIfCancelled();
        frame.Begin(mayEnterLater: session.Admit(frame.Called.Function, asksRight));
        long held = memory.Used;
        depth++;
        try
        {
            return frame.Kept.Body.Block is null ? SqlFunctions.Run(frame) : new PlInterpreter(frame).Run();
        }
        finally
        {
            depth--;
            memory.Release(memory.Used - held);
            plans.Trim();
            frame.End();
        }
    }
}
