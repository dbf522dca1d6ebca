using System.Text.RegularExpressions;

namespace Picodata.Compare;

/// <summary>What both servers are asked.</summary>
/// <param name="Place">Where it comes from: a file and a line, or a seed.</param>
internal sealed partial record Statement(string Sql, string Place)
{
    /// <summary>The name of the accepted difference that it shows; null where the answers must be equal.</summary>
    public string? Differs { get; init; }

    /// <summary>The lines for COPY FROM STDIN.</summary>
    public string? Data { get; init; }

    public bool IsCopyOut => CopyOut().IsMatch(Sql);

    /// <summary>An error skips that rollback, and would leave all later statements in a failed block.</summary>
    public bool EndsWithRollback => Sql.EndsWith("; rollback;", StringComparison.OrdinalIgnoreCase);

    /// <summary>It has an ORDER BY outside of all brackets.</summary>
    public bool IsOrdered
    {
        get
        {
            int depth = 0;
            foreach (Match token in BracketOrOrder().Matches(Sql))
            {
                depth += token.Value switch { "(" => 1, ")" => -1, _ => 0 };
                if (depth == 0 && char.IsLetter(token.Value[0]))
                {
                    return true;
                }
            }

            return false;
        }
    }

    [GeneratedRegex(@"'[^']*'|[()]|\border\s+by\b", RegexOptions.IgnoreCase)]
    private static partial Regex BracketOrOrder();

    [GeneratedRegex(@"^copy\b.*\bto\s+stdout\b", RegexOptions.IgnoreCase | RegexOptions.Singleline)]
    private static partial Regex CopyOut();
}
