using System.Runtime.CompilerServices;

namespace Picodata.Core;

/// <summary>A stack overflow ends the process. Every recursion whose depth a client can choose therefore calls this guard.</summary>
public static class StackGuard
{
    /// <summary>Throws 54001 when the stack of this thread is nearly used up.</summary>
    public static void Check()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new DbException(
                SqlStates.StatementTooComplex, "stack depth limit exceeded", hint: "write the expression with less nesting");
        }
    }

    /// <summary>As <see cref="Check"/>, inside of an expression. Returns its argument.</summary>
    public static T Checked<T>(T next)
    {
        Check();
        return next;
    }
}
