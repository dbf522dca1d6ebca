using System.Buffers;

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
}
