using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>
/// The execution of a plan for a DDL statement, under a named identity. Dispose of it before the catalog is reloaded.
/// </summary>
internal sealed class DdlExecution : IDisposable
{
    private readonly OwnerRights.Scope identity;

    /// <param name="owner">Whose expressions run.</param>
    /// <param name="spread">From <see cref="RowsInPlace"/>; null when all rows are at the home.</param>
    public DdlExecution(DdlContext ddl, CodeOwner owner, SpreadRows? spread = null)
    {
        CodeOwner runner = RunnerFor(ddl.Gate.Users, owner, OfStatement(ddl));
        identity = ddl.Evaluation.FindFeature<OwnerRights>()?.Assume(runner, ddl.State, isMaintenance: true) ?? default;
        Context = new ExecutionContext(ddl.Transaction, ddl.Evaluation, new StatementMemory(0))
        {
            Spread = spread,
            Fragments = ddl.Spread?.Fragments,
        };
    }

    public ExecutionContext Context { get; }

    /// <summary>For an expression that the statement itself contains.</summary>
    public static CodeOwner OfStatement(DdlContext ddl) => new(ddl.User.Id, ddl.Schema.Oid);

    /// <summary>A statement only gives up rights: a user without the owner's rights keeps his own.</summary>
    public static CodeOwner RunnerFor(UserCatalog users, CodeOwner owner, CodeOwner ofStatement) =>
        users.HasRightsOf(ofStatement.User, owner.User) ? owner : ofStatement;

    public void Dispose()
    {
        Context.End();
        identity.Dispose();
    }
}
