namespace Picodata.Sql.Parsing;

/// <summary>The options of CREATE TYPE AS RANGE. Null: not given.</summary>
public sealed record RangeOptions(TypeName Subtype, ObjectName? Multirange, string? Collation);

/// <summary>Parses the options of CREATE TYPE AS RANGE.</summary>
internal sealed class RangeParser(SqlParser sql)
{
    public RangeOptions ParseOptions()
    {
        int start = sql.Position;
        (TypeName? subtype, ObjectName? multirange, string? collation) = (null, null, null);
        sql.Expect(TokenKind.LeftParen);
        do
        {
            int position = sql.Position;
            string option = sql.Label();
            sql.Expect(TokenKind.Equal);
            switch (option)
            {
                case "subtype":
                    subtype = sql.ParseTypeName();
                    break;
                case "multirange_type_name":
                    multirange = sql.ParseFunctionName();
                    break;
                case "collation":
                    collation = sql.ParseFunctionName().Name;
                    break;
                case "subtype_diff":
                    sql.ParseFunctionName();
                    sql.Unused(UnusedClause.SubtypeDifference);
                    break;
                default:
                    throw sql.Unsupported(position, $"option {option.ToUpperInvariant()} of a range type");
            }
        }
        while (sql.Accept(TokenKind.Comma));
        sql.Expect(TokenKind.RightParen);
        return new RangeOptions(subtype ?? throw sql.ErrorAt(start, "type attribute \"subtype\" is required"), multirange, collation);
    }
}
