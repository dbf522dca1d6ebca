namespace Picodata.Sql.Parsing;

/// <summary>Tells the statements that are planned from those that run as commands.</summary>
internal static class StatementKinds
{
    /// <summary>True for SELECT without INTO, INSERT, UPDATE, DELETE and MERGE.</summary>
    public static bool IsData(Statement statement) => statement
        is QueryStatement { Query.Body: not SelectBody { Into: not null } }
        or InsertStatement or UpdateStatement or DeleteStatement or MergeStatement;
}
