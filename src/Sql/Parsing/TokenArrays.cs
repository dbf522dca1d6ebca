using System.Buffers;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>Arrays for the tokens of a text. Large ones are not pooled: each thread would keep one, and the literals in it, long after the statement.</summary>
internal static class TokenArrays
{
    /// <summary>Tokens in the largest array that is used again.</summary>
    public const int MostPooled = 1024;

    public static Token[] Rent(int least) => least <= MostPooled ? ArrayPool<Token>.Shared.Rent(least) : new Token[least];

    public static void Return(Token[] tokens)
    {
        if (tokens.Length <= MostPooled)
        {
            ArrayPool<Token>.Shared.Return(tokens);
        }
    }

    /// <summary>The tokens of a text, in an array that the caller returns.</summary>
    public static Token[] Tokenize(string sql)
    {
        Token[] tokens = Rent(Math.Clamp(sql.Length / 4, 32, MostPooled));
        int count = 0;
        var lexer = new Lexer(sql);
        try
        {
            while (true)
            {
                if (count == tokens.Length)
                {
                    Token[] larger = Rent(count * 2);
                    tokens.AsSpan(0, count).CopyTo(larger);
                    Return(tokens);
                    tokens = larger;
                }

                RunningStatement.ThrowIfCancelled(count);
                tokens[count] = lexer.Next();
                if (tokens[count].Kind == TokenKind.End)
                {
                    return tokens;
                }

                count++;
            }
        }
        catch (DbException)
        {
            Return(tokens);
            throw;
        }
    }
}
