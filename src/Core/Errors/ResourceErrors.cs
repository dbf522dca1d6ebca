namespace Picodata.Core;

/// <summary>The errors that clients see when the runtime has exhausted a resource.</summary>
public static class ResourceErrors
{
    /// <summary>Returns 53200 for the heap, 54001 for the stack, and null for any other exception.</summary>
    public static DbException? From(Exception error) => error switch
    {
        OutOfMemoryException => new DbException(
            SqlStates.OutOfMemory, "out of memory: the process has reached its limit",
            hint: "commit in smaller transactions, read less at once, or give the instance more memory", cause: error),
        InsufficientExecutionStackException => new DbException(SqlStates.StatementTooComplex, "stack depth limit exceeded", cause: error),
        _ => null,
    };
}
