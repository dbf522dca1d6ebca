using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>A command that begins or ends a direct block (docs/internals/direct.md).</summary>
/// <param name="Tag">Of its CommandComplete.</param>
/// <param name="IsReadOnly">What BEGIN says; null for the session's default.</param>
public sealed record BlockCommand(string Tag, bool? IsReadOnly = null)
{
    public static readonly BlockCommand Commit = new("COMMIT"), Rollback = new("ROLLBACK");

    public bool Begins => this != Commit && this != Rollback;

    /// <summary>Null for every other text, also for modes that a direct block does not have.</summary>
    public static BlockCommand? Of(string sql)
    {
        try
        {
            return BriefPlans.IsTransactionControl(sql) && SqlParser.ParseScript(sql) is [var only] ? Of(only) : null;
        }
        catch (DbException)
        {
            return null; // the session tells what is wrong
        }
    }

    internal static BlockCommand? Of(Statement statement) =>
        statement is not TransactionStatement { AndChain: false, Modes: { Isolation: null or "read committed", IsDeferrable: null } } command ? null : command.Verb switch
        {
            TransactionVerb.Begin => new BlockCommand("BEGIN", command.Modes.IsReadOnly),
            TransactionVerb.StartTransaction => new BlockCommand("START TRANSACTION", command.Modes.IsReadOnly),
            TransactionVerb.Commit => Commit,
            TransactionVerb.Rollback => Rollback,
            _ => null,
        };
}
