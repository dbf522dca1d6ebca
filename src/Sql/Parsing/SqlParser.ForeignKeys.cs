using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>FOREIGN KEY and REFERENCES.</summary>
public sealed partial class SqlParser
{
    private TableForeignKey ParseForeignKey()
    {
        Expect(Keyword.Foreign);
        ExpectWord("key");
        List<Identifier> columns = ParenthesizedNames();
        ForeignKeyTarget target = ParseForeignTarget();
        bool isNotValid = AcceptWords("not", "valid");
        return new TableForeignKey(columns, target.Deferral == Deferral.None ? target with { Deferral = ParseDeferral() } : target, isNotValid);
    }

    private ForeignKeyTarget ParseForeignTarget()
    {
        int position = Position;
        Expect(Keyword.References);
        ObjectName table = ParseObjectName();
        var target = new ForeignKeyTarget(table, Kind == TokenKind.LeftParen ? ParenthesizedNames() : []) { IsMatchFull = ParseMatch(), Position = position };
        (bool hasDelete, bool hasUpdate) = (false, false);
        while (Accept(Keyword.On))
        {
            if (!hasDelete && Accept(Keyword.Delete))
            {
                hasDelete = true;
                target = target with { OnDelete = ParseKeyAction(out List<Identifier> columns), SetColumns = columns };
            }
            else if (!hasUpdate && Accept(Keyword.Update))
            {
                hasUpdate = true;
                target = target with { OnUpdate = ParseKeyAction(out List<Identifier> columns) };
                if (columns.Count > 0)
                {
                    string action = target.OnUpdate == KeyAction.SetNull ? "SET NULL" : "SET DEFAULT";
                    throw ErrorAt(columns[0].Position, $"a column list with {action} is only supported for ON DELETE actions", SqlStates.FeatureNotSupported);
                }
            }
            else
            {
                throw SyntaxError();
            }
        }

        return target with { Deferral = ParseDeferral() };
    }

    /// <summary>True for MATCH FULL.</summary>
    private bool ParseMatch()
    {
        int position = Position;
        if (!AcceptWord("match") || AcceptWord("simple"))
        {
            return false;
        }

        if (IsWord("partial"))
        {
            throw ErrorAt(position, "MATCH PARTIAL not yet implemented", SqlStates.FeatureNotSupported);
        }

        ExpectWord("full");
        return true;
    }

    private KeyAction ParseKeyAction(out List<Identifier> columns)
    {
        columns = [];
        KeyAction? plain = AcceptWord("cascade") ? KeyAction.Cascade : AcceptWord("restrict") ? KeyAction.Restrict : AcceptWords("no", "action") ? KeyAction.NoAction : null;
        if (plain is not null)
        {
            return plain.Value;
        }

        Expect(Keyword.Set);
        KeyAction action = Accept(Keyword.Null) ? KeyAction.SetNull : Accept(Keyword.Default) ? KeyAction.SetDefault : throw SyntaxError();
        columns = Kind == TokenKind.LeftParen ? ParenthesizedNames() : [];
        return action;
    }
}
