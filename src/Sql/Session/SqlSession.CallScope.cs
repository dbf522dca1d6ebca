using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Routines;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql;

/// <summary>What a call of a function sets aside.</summary>
public sealed partial class SqlSession
{
    /// <summary>One call. It holds what the session had for the statement around it, and gives that back when it is disposed of.</summary>
    private sealed class CallScope : IDisposable
    {
        private readonly SqlSession session;
        private readonly StoredFunction function;
        private readonly CallScope? outer;
        private readonly (Portal? Running, StatementMemory Memory, ExecutionContext? Reused, (CachedPlan, ExecutionContext)? Calling) aside;
        private readonly (bool IsAlone, uint? Definer, int Settings) before;
        private readonly bool hasSuspended;
        private readonly bool hasBegun;
        private readonly bool sharesView;

        public CallScope(SqlSession session, StoredFunction function)
        {
            (this.session, this.function, outer) = (session, function, session.call);
            SessionTransaction transaction = session.transaction;
            aside = (session.running, session.memory, session.reusedContext, session.calling);
            before = (session.isAlone, session.identity.Definer, session.settings.Mark);
            Thread = outer?.Thread is { IsCurrent: true } same ? same : WaitingThreads.OfThisThread();
            (CachedPlan Plan, ExecutionContext Context)? open = transaction.IsStatementOpen ? session.calling : null;
            Writer = open?.Context ?? outer?.Writer;
            MayEndTransaction = function is { IsSecurityDefiner: false, Settings.Count: 0 } and ({ IsProcedure: true } or { Id: 0 }) && !transaction.IsStatementOpen
                && (outer?.MayEndTransaction ?? (session.isAlone && !transaction.InBlock));

            // owners have no view for the tables that only the function reads
            sharesView = function.Volatility != Volatility.Volatile && session.engine.Options.Shards?.HasSpread != true;
            hasSuspended = transaction.IsStatementOpen || sharesView || outer?.sharesView == true;
            hasBegun = hasSuspended && !transaction.IsStatementOpen;
            if (hasBegun)
            {
                transaction.BeginStatement();
            }

            if (hasSuspended)
            {
                transaction.Suspend(hasBegun ? [] : open?.Plan.Spaces, sharesView);
            }

            long limit = session.memory.Limit;
            session.Routines.Memory.Limit = outer is null ? limit : session.Routines.Memory.Limit;
            session.memory = new StatementMemory(limit <= 0 ? limit : Math.Max(limit - (hasSuspended ? session.memory.Used : 0), 1), session.Memory);
            (session.running, session.reusedContext, session.calling, session.isAlone, session.call) = (null, null, null, false, this);
        }

        /// <summary>Where the statements inside go on behind a wait.</summary>
        public WaitingThreads Thread { get; }

        /// <summary>The execution of the nearest suspended plan; null when there is none.</summary>
        public ExecutionContext? Writer { get; }

        /// <summary>It is a procedure or a DO block that the client has sent by itself, or one that such a one calls.</summary>
        public bool MayEndTransaction { get; }

        public void Dispose()
        {
            if (function.Settings.Count > 0)
            {
                session.settings.EndLocal(before.Settings, function.Settings.Select(setting => setting.Name));
            }

            session.memory.End();
            (session.running, session.memory, session.reusedContext, session.calling) = aside;
            (session.isAlone, session.identity.Definer, session.call) = (before.IsAlone, before.Definer, outer);
            if (hasSuspended)
            {
                session.transaction.Resume();
            }

            if (hasBegun)
            {
                session.transaction.EndStatement();
            }

            if (outer is null)
            {
                session.Routines.Memory.End();
            }
        }
    }
}
