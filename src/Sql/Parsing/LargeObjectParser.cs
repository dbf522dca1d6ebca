namespace Picodata.Sql.Parsing;

public enum LargeObjectChange { Owner, Grant, Revoke }

/// <summary>ALTER LARGE OBJECT, or GRANT or REVOKE on large objects.</summary>
/// <param name="Roles">The new owner, or the grantees.</param>
public sealed record LargeObjectStatement(LargeObjectChange Change, IReadOnlyList<uint> Oids, IReadOnlyList<string> Roles) : Statement
{
    /// <summary>It is about the privilege SELECT.</summary>
    public bool Reads { get; init; }

    /// <summary>It is about the privilege UPDATE.</summary>
    public bool Writes { get; init; }
}

/// <summary>Parses the statements about large objects.</summary>
internal sealed class LargeObjectParser(SqlParser sql)
{
    /// <summary>GRANT, two privileges with their comma, and ON.</summary>
    private const int MostWordsBefore = 5;

    /// <summary>Null, and nothing is eaten, for any other statement.</summary>
    public Statement? TryParse()
    {
        int position = sql.Position;
        if (!Enumerable.Range(1, MostWordsBefore).Any(IsKindAt))
        {
            return null;
        }

        return (sql.AcceptWord("alter") ? ParseAlter()
            : sql.AcceptWord("grant") ? ParseGrant(LargeObjectChange.Grant)
            : sql.AcceptWord("revoke") ? ParseGrant(LargeObjectChange.Revoke)
            : throw sql.Unsupported(position, "this statement about a large object")) with
        { Position = position };
    }

    private bool IsKindAt(int ahead) => sql.IsWord(in sql.Peek(ahead), "large") && sql.IsWord(in sql.Peek(ahead + 1), "object")
        && sql.Peek(ahead + 2).Kind == TokenKind.Integer;

    private LargeObjectStatement ParseAlter()
    {
        List<uint> oids = ParseOids();
        sql.ExpectWord("owner");
        sql.ExpectWord("to");
        return new LargeObjectStatement(LargeObjectChange.Owner, oids, [sql.Label()]);
    }

    private LargeObjectStatement ParseGrant(LargeObjectChange change)
    {
        var words = new List<string>();
        do
        {
            int at = sql.Position;
            words.Add(sql.Label() is ("select" or "update" or "all") and var word ? word
                : throw sql.ErrorAt(at, "the privileges on a large object are SELECT and UPDATE", Core.SqlStates.InvalidGrantOperation));
            sql.AcceptWord("privileges");
        }
        while (sql.Accept(TokenKind.Comma));
        sql.ExpectWord("on");
        List<uint> oids = ParseOids();
        sql.ExpectWord(change == LargeObjectChange.Grant ? "to" : "from");
        var statement = new LargeObjectStatement(change, oids, sql.ParseGranteeList())
        {
            Reads = words.Exists(word => word != "update"),
            Writes = words.Exists(word => word != "select"),
        };
        sql.AcceptBehavior();
        return sql.AcceptWord("with") ? throw sql.Unsupported(sql.Position, "a grant option on a large object") : statement;
    }

    private List<uint> ParseOids()
    {
        sql.ExpectWord("large");
        sql.ExpectWord("object");
        var oids = new List<uint>();
        do
        {
            int at = sql.Position;
            oids.Add(sql.SignedInteger() is >= 0 and <= uint.MaxValue and var oid ? (uint)oid : throw sql.ErrorAt(at, "OID out of range"));
        }
        while (sql.Accept(TokenKind.Comma));
        return oids;
    }
}
