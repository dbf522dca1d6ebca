using System.Runtime.CompilerServices;

namespace Picodata.Core;

/// <summary>A stack overflow ends the process. Every recursion whose depth a client can choose therefore calls this guard.</summary>
public static class StackGuard
{
    /// <summary>The limit for nested syntax. A deep stack slows every session, because each garbage collection scans it.</summary>
    public const int MaxLevels = 4096;

    /// <summary>
    /// False when the stack of this thread is nearly used up. Throws 53200 when the session has no memory for it.
    /// A deep recursion also notices a cancel here, because code that walks a tree again for each of its levels can take seconds.
    /// </summary>
    public static bool HasRoom()
    {
        if (!RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            return false;
        }

        if (StackMemory.Cover())
        {
            RunningStatement.CountStep();
        }

        return true;
    }

    /// <summary>Throws 54001 unless the stack <see cref="HasRoom"/>.</summary>
    public static void Check()
    {
        if (!HasRoom())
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

    /// <summary>As <see cref="Check"/>, for a parser that counts its levels. Also throws beyond <see cref="MaxLevels"/>.</summary>
    public static void CheckLevel(int level)
    {
        Check();
        if (level > MaxLevels)
        {
            throw new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", hint: $"nest at most {MaxLevels} levels");
        }
    }
}
