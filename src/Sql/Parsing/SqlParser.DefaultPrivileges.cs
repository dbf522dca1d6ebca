namespace Picodata.Sql.Parsing;

/// <summary>ALTER DEFAULT PRIVILEGES.</summary>
public sealed partial class SqlParser
{
    private DefaultPrivilegesStatement ParseDefaultPrivileges(int position)
    {
        List<string> owners = [], schemas = [];
        while (true)
        {
            if (owners.Count == 0 && (AcceptWords("for", "role") || AcceptWords("for", "user")))
            {
                owners = ParseGranteeList();
            }
            else if (schemas.Count == 0 && AcceptWords("in", "schema"))
            {
                do
                {
                    schemas.Add(Name());
                }
                while (Accept(TokenKind.Comma));
            }
            else
            {
                break;
            }
        }

        return Word == Keyword.Grant || IsWord("revoke")
            ? new DefaultPrivilegesStatement(owners, schemas, ParseGrant(isOfFutureObjects: true)) { Position = position }
            : throw SyntaxError();
    }

    private ObjectKind ParseFutureKind()
    {
        Expect(Keyword.On);
        return AcceptWord("tables") ? ObjectKind.Table
            : AcceptWord("sequences") ? ObjectKind.Sequence
            : AcceptWord("functions") ? ObjectKind.Function
            : AcceptWord("routines") ? ObjectKind.Routine
            : AcceptWord("types") ? ObjectKind.Type
            : AcceptWord("schemas") ? ObjectKind.Schema
            : throw SyntaxError();
    }
}
