namespace Picodata.Sql.Parsing;

/// <summary>REASSIGN OWNED BY ... TO.</summary>
public sealed record ReassignOwnedStatement(IReadOnlyList<string> Roles, string NewOwner) : Statement;

/// <summary>DROP OWNED BY.</summary>
public sealed record DropOwnedStatement(IReadOnlyList<string> Roles, bool IsCascade) : Statement;

/// <summary>Parses REASSIGN OWNED and DROP OWNED, after their first words.</summary>
internal sealed class OwnedParser(SqlParser sql)
{
    public ReassignOwnedStatement ParseReassign(int position)
    {
        List<string> roles = ParseRoles();
        sql.ExpectWord("to");
        return new ReassignOwnedStatement(roles, sql.ParseGrantee()) { Position = position };
    }

    public DropOwnedStatement ParseDrop(int position) => new(ParseRoles(), sql.AcceptBehavior()) { Position = position };

    private List<string> ParseRoles()
    {
        sql.ExpectWord("owned");
        sql.ExpectWord("by");
        return sql.ParseGranteeList();
    }
}
