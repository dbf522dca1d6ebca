namespace Picodata.Sql.Parsing;

/// <summary>The steps that <c>picodata restore</c> asks of a running cluster (docs/internals/restore-objects.md).</summary>
public enum RestoreStep
{
    /// <summary>Inserts the stored tuples that follow as COPY data into one space.</summary>
    Rows,

    /// <summary>Counts the stored tuples of one space and computes their fingerprint.</summary>
    Sum,

    /// <summary>Lists the tables that wait for their rows.</summary>
    List,

    /// <summary>Makes tables wait for the rows of a backup.</summary>
    Hold,

    /// <summary>Deletes the rows that a waiting table has received.</summary>
    Clear,

    /// <summary>Opens waiting tables.</summary>
    Release,

    /// <summary>Runs <see cref="Stage"/> and <see cref="Finish"/> without rows, and rolls both back.</summary>
    Plan,

    /// <summary>Creates the spaces that receive the rows of the request that follows as COPY data.</summary>
    Stage,

    /// <summary>Writes the definitions of the staged request.</summary>
    Finish,
}

/// <summary><c>RESTORE step [space, ...] ['backup']</c>.</summary>
public sealed record RestoreStatement(RestoreStep Step, IReadOnlyList<uint> Spaces, string? Backup) : Statement;
