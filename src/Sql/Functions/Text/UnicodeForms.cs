using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The normalization forms of Unicode (UAX 15). .NET's own need ICU, which the server does not load.</summary>
internal sealed class UnicodeForms
{
    // Hangul syllables are computed from a lead, a vowel and maybe a tail.
    private const int FirstSyllable = 0xAC00, FirstLead = 0x1100, FirstVowel = 0x1161, NoTail = 0x11A7, Leads = 19, Vowels = 21, Tails = 28;

    private static readonly Lazy<UnicodeForms> Tables = new(() => new UnicodeForms());

    private readonly Dictionary<int, (int Class, int[]? Parts, bool IsCompatible)> characters = [];
    private readonly Dictionary<(int, int), int> compositions = [];

    private UnicodeForms()
    {
        using var reader = new StreamReader(typeof(UnicodeForms).Assembly.GetManifestResourceStream("normalization.txt")!);
        foreach (string entry in reader.ReadToEnd().Split('\n').Where(line => line is [not '#', ..]).SelectMany(line => line.Trim().Split(',')))
        {
            int[] numbers = Array.ConvertAll(entry[2..].Split(' '), number => Convert.ToInt32(number, 16));
            Add(entry[0], numbers[0], numbers[1], numbers[2..]);
        }

        for (int i = 0; i < Leads * Vowels * Tails; i++)
        {
            int tail = i % Tails;
            Add('c', FirstSyllable + i, 0, tail > 0 ? [FirstSyllable + i - tail, NoTail + tail] : [FirstLead + i / Tails / Vowels, FirstVowel + i / Tails % Vowels]);
        }
    }

    public static void Add(FunctionBuilder builder)
    {
        SqlType text = SqlType.Text;
        builder.Unary("normalize", text, text, a => Datum.Text(Normalize(a.AsText, "NFC")));
        builder.Binary("normalize", text, text, text, (a, b) => Datum.Text(Normalize(a.AsText, b.AsText)));
        builder.Unary("is_normalized", text, SqlType.Bool, a => Datum.Bool(Normalize(a.AsText, "NFC") == a.AsText));
        builder.Binary("is_normalized", text, text, SqlType.Bool, (a, b) => Datum.Bool(Normalize(a.AsText, b.AsText) == a.AsText));
    }

    /// <param name="form">NFC, NFD, NFKC or NFKD, in any case; 22023 for others.</param>
    private static string Normalize(string text, string form)
    {
        string name = form.ToUpperInvariant();
        if (name is not ("NFC" or "NFD" or "NFKC" or "NFKD"))
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"invalid normalization form: {form}");
        }

        return Ascii.IsValid(text) ? text : Tables.Value.Normalize(text, name[2] == 'K', name[^1] == 'C');
    }

    private void Add(char kind, int code, int combiningClass, int[] parts)
    {
        characters[code] = (combiningClass, kind == '-' ? null : parts, kind == 'k');
        if (kind == 'c')
        {
            compositions[(parts[0], parts[1])] = code;
        }
    }

    private int ClassOf(int code) => characters.GetValueOrDefault(code).Class;

    private string Normalize(string text, bool isCompatible, bool composes)
    {
        var codes = new List<int>();
        foreach (Rune rune in text.EnumerateRunes())
        {
            Decompose(rune.Value, isCompatible, codes);
        }

        return string.Concat((composes ? Compose(codes) : codes).Select(char.ConvertFromUtf32));
    }

    /// <summary>Appends the parts of a character. Marks are kept in the order of their classes.</summary>
    private void Decompose(int code, bool isCompatible, List<int> codes)
    {
        StackGuard.Check();
        (int combiningClass, int[]? parts, bool needsCompatible) = characters.GetValueOrDefault(code);
        if (parts is not null && (isCompatible || !needsCompatible))
        {
            foreach (int part in parts)
            {
                Decompose(part, isCompatible, codes);
            }

            return;
        }

        int at = codes.Count;
        RunningStatement.ThrowIfCancelled(at);
        LargeText.Require(at);
        while (combiningClass > 0 && at > 0 && ClassOf(codes[at - 1]) > combiningClass)
        {
            RunningStatement.ThrowIfCancelled(--at);
        }

        codes.Insert(at, code);
    }

    private List<int> Compose(List<int> codes)
    {
        var composed = new List<int>();
        int starter = -1;
        foreach (int code in codes)
        {
            RunningStatement.ThrowIfCancelled(composed.Count);
            bool reachesStarter = starter >= 0 && (starter == composed.Count - 1 || ClassOf(composed[^1]) < ClassOf(code));
            if (reachesStarter && compositions.TryGetValue((composed[starter], code), out int both))
            {
                composed[starter] = both;
            }
            else
            {
                starter = ClassOf(code) == 0 ? composed.Count : starter;
                composed.Add(code);
            }
        }

        return composed;
    }
}
