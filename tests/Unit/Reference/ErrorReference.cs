using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Routines;
using Xunit;
using static Picodata.Unit.Reference.GeneratedPage;

namespace Picodata.Unit.Reference;

/// <summary>Writes docs/reference/errors.md from the table of SQLSTATEs and the summaries in its source.</summary>
internal static partial class ErrorReference
{
    public static string Write()
    {
        MatchCollection states = State().Matches(File.ReadAllText(SqlReference.Beside("../../../src/Core/Errors/SqlStates.cs")));
        Assert.Equal(typeof(SqlStates).GetFields().Length, states.Count);

        // success and warnings have no name that a function could catch
        ILookup<bool, (string Code, string Name, string Advice)> byAdvice = states
            .Select(state => (Code: state.Groups["code"].Value, Advice: state.Groups["advice"].Value))
            .Where(state => state.Code is not (SqlStates.SuccessfulCompletion or SqlStates.Warning))
            .Select(state => (state.Code, Name: PlConditions.NameOf(state.Code), state.Advice))
            .OrderBy(state => state.Code, StringComparer.Ordinal)
            .ToLookup(state => state.Advice.Length > 0);
        return "\n## Errors that a program should expect\n" + Table("code|name|what it means, and what to do", byAdvice[true].Select(state => new[] { Code(state.Code), state.Name, state.Advice }))
            + "\n## Other errors\n\nThey mean what they mean in PostgreSQL.\n" + Table("code|name", byAdvice[false].Select(state => new[] { Code(state.Code), state.Name }));
    }

    [GeneratedRegex("""(/// <summary>(?<advice>.*)</summary>\s+)?public const string \w+ = "(?<code>\w{5})";""")]
    private static partial Regex State();
}
