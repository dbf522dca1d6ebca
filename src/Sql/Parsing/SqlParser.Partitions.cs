using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>The clauses of partitioned tables.</summary>
public sealed partial class SqlParser
{
    /// <summary><c>[ONLY] name [*]</c></summary>
    private ObjectName ParseTableName()
    {
        bool isOnly = Accept(Keyword.Only);
        ObjectName name = ParseObjectName();
        Accept(TokenKind.Star);
        return isOnly ? name with { IsOnly = true } : name;
    }

    private PartitionByClause ParsePartitionBy()
    {
        ExpectWord("partition");
        Expect(Keyword.By);
        int position = Position;
        string method = Label();
        List<IndexItem> keys = new IndexParser(this).ParseItems();
        return keys.Find(key => key.IsDescending || key.Nulls != NullsOrder.Default) is { } ordered
            ? throw ErrorAt(ordered.Position, "a partition key has no ASC, DESC or NULLS")
            : new PartitionByClause(method, keys) { Position = position };
    }

    /// <summary>From PARTITION OF on. Its columns have no types.</summary>
    private CreateTableStatement ParsePartitionOf(CreateTableStatement head)
    {
        ExpectWords("partition", "of");
        ObjectName parent = ParseObjectName();
        var columns = new List<ColumnDefinition>();
        var constraints = new List<TableConstraint>();
        if (Accept(TokenKind.LeftParen))
        {
            do
            {
                if (IsTableConstraint())
                {
                    constraints.Add(ParseTableConstraint());
                }
                else
                {
                    columns.Add(ParseColumnOptions());
                }
            }
            while (Accept(TokenKind.Comma));
            Expect(TokenKind.RightParen);
        }

        return ParseTableTail(head with { Columns = columns, Constraints = constraints, PartitionOf = new PartitionOfClause(parent, ParseBound()) });
    }

    private ColumnDefinition ParseColumnOptions()
    {
        int position = Position;
        string name = Name();
        AcceptWords("with", "options");
        SkipCollation();
        var constraints = new List<ColumnConstraint>();
        while (ParseColumnConstraint() is { } constraint)
        {
            constraints.Add(constraint);
            SkipDeferrability();
        }

        return new ColumnDefinition(name, null, constraints) { Position = position };
    }

    private BoundClause ParseBound()
    {
        int position = Position;
        if (Accept(Keyword.Default))
        {
            return new BoundClause(BoundKind.Default, [], []) { Position = position };
        }

        ExpectWords("for", "values");
        position = Position;
        if (Accept(Keyword.With))
        {
            return ParseHashBound() with { Position = position };
        }

        if (Accept(Keyword.In))
        {
            return new BoundClause(BoundKind.List, ParseBoundValues(), []) { Position = position };
        }

        Expect(Keyword.From);
        List<Expr> from = ParseBoundValues();
        Expect(Keyword.To);
        return new BoundClause(BoundKind.Range, from, ParseBoundValues()) { Position = position };
    }

    private List<Expr> ParseBoundValues()
    {
        Expect(TokenKind.LeftParen);
        List<Expr> values = ExprList();
        Expect(TokenKind.RightParen);
        return values;
    }

    private BoundClause ParseHashBound()
    {
        var numbers = new Dictionary<string, int>();
        Expect(TokenKind.LeftParen);
        do
        {
            int position = Position;
            string word = Label();
            if (word is not ("modulus" or "remainder"))
            {
                throw ErrorAt(position, $"unrecognized hash partition bound specification \"{word}\"");
            }

            if (!numbers.TryAdd(word, SignedInteger() is >= 0 and <= int.MaxValue and var number ? (int)number : throw ErrorAt(position, $"{word} is out of range")))
            {
                throw ErrorAt(position, $"{word} for hash partition provided more than once", SqlStates.DuplicateObject);
            }
        }
        while (Accept(TokenKind.Comma));
        Expect(TokenKind.RightParen);
        return new BoundClause(BoundKind.Hash, [], [], Given("modulus"), Given("remainder"));

        int Given(string word) => numbers.TryGetValue(word, out int number) ? number : throw ErrorAt(0, $"{word} for hash partition must be specified");
    }

    /// <summary>Null before another action.</summary>
    private AlterAction? ParsePartitionAction()
    {
        if (AcceptWords("attach", "partition"))
        {
            return new AttachAction(ParseObjectName(), Word is Keyword.For or Keyword.Default ? ParseBound() : null);
        }

        if (!AcceptWords("detach", "partition"))
        {
            return null;
        }

        ObjectName name = ParseObjectName();
        return IsWord("finalize")
            ? throw ErrorAt(Position, $"cannot complete detaching partition \"{name.Name}\": there is no pending concurrent detach", SqlStates.ObjectNotInPrerequisiteState)
            : new DetachAction(name, Accept(Keyword.Concurrently));
    }
}
