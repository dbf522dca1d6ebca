using System.Runtime.CompilerServices;

namespace Picodata.Unit.Sql.Users;

/// <summary>Runs a script of this folder: statements of several users, and what PostgreSQL 15 has answered.</summary>
internal static class UserScript
{
    /// <summary>Empty when all answers are PostgreSQL's.</summary>
    /// <param name="answer">Of a user and a text, in a new session: the rows of all its statements as <c>(a,b)</c>, or <c>! SQLSTATE</c>.</param>
    /// <param name="isPostgres">Then a line "# differs" needs a difference in the next two texts, and "# our own" ends the run.</param>
    public static async Task<string> DifferencesAsync(string name, Func<string, string, Task<string>> answer, bool isPostgres = false)
    {
        string[] script = await File.ReadAllLinesAsync(Path.Combine(Here(), name + ".txt"));
        var different = new List<string>();
        int textsToDiffer = 0;
        for (int i = 0; i < script.Length && !(isPostgres && script[i].StartsWith("# our own", StringComparison.Ordinal)); i++)
        {
            if (script[i].StartsWith('#') || script[i].Length == 0)
            {
                textsToDiffer = isPostgres && script[i].StartsWith("# differs", StringComparison.Ordinal) ? 2 : textsToDiffer;
                continue;
            }

            string wanted = i + 1 < script.Length && script[i + 1].StartsWith("  ", StringComparison.Ordinal) ? script[i + 1].Trim() : "";
            string[] parts = script[i].Split(": ", 2);
            string got = await answer(parts[0], parts[1]);
            if (Sorted(got, parts[1]) != Sorted(wanted, parts[1]))
            {
                if (textsToDiffer == 0)
                {
                    different.Add($"{script[i]}\n    wanted {wanted}\n    got    {got}");
                }

                textsToDiffer = 0;
            }
            else if (textsToDiffer > 0 && --textsToDiffer == 0)
            {
                different.Add($"the mark before line {i + 1} is wrong: PostgreSQL gives the same answers");
            }

            i += wanted.Length > 0 ? 1 : 0;
        }

        return string.Join("\n", different);
    }

    private static string Here([CallerFilePath] string path = "") => Path.GetDirectoryName(path)!;

    /// <summary>Without ORDER BY any order is right.</summary>
    private static string Sorted(string rows, string sql) => sql.Contains("order by", StringComparison.Ordinal) ? rows : string.Join(' ', rows.Split(' ').Order(StringComparer.Ordinal));
}
