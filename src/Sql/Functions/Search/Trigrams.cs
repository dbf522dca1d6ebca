using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// The trigrams of <c>pg_trgm</c>. A word is a run of letters and digits, in lower case, with two blanks before it and one after it.
/// Its trigrams are all runs of three characters. A trigram is held as three code points of 21 bits.
/// </summary>
internal static class Trigrams
{
    public const int BitsOfCharacter = 21;
    public const ulong CharacterMask = (1 << BitsOfCharacter) - 1;

    /// <summary>The trigrams of a text in their order, with repetitions.</summary>
    public static List<ulong> Of(string text)
    {
        RunningStatement.RequireRoom(32L * text.Length);
        var reader = new TrigramReader();
        foreach (Rune rune in text.EnumerateRunes())
        {
            reader.Add(rune);
        }

        return reader.End();
    }

    public static bool BeginsWord(ulong trigram) => CharacterOf(trigram, 1) == ' ';

    public static bool EndsWord(ulong trigram) => CharacterOf(trigram, 2) == ' ';

    public static string TextOf(ulong trigram) => string.Concat(Enumerable.Range(0, 3).Select(at => new Rune(CharacterOf(trigram, at))));

    private static int CharacterOf(ulong trigram, int at) => (int)((trigram >> ((2 - at) * BitsOfCharacter)) & CharacterMask);
}

/// <summary>Collects the <see cref="Trigrams"/> of characters that arrive one by one.</summary>
internal sealed class TrigramReader
{
    private const ulong Blanks = ((ulong)' ' << Trigrams.BitsOfCharacter) | ' ', ThreeCharacters = (1UL << 63) - 1;

    private readonly List<ulong> trigrams = [];

    /// <summary>The last characters; an unknown one is 0.</summary>
    private ulong window = Blanks;
    private bool isInWord;

    public void Add(Rune rune)
    {
        rune = Rune.ToLowerInvariant(rune);
        if (Rune.IsLetterOrDigit(rune))
        {
            Push(rune.Value);
            isInWord = true;
        }
        else
        {
            EndWord();
        }
    }

    /// <summary>Any characters may stand here.</summary>
    public void AddUnknown() => (window, isInWord) = (0, false);

    public List<ulong> End()
    {
        EndWord();
        return trigrams;
    }

    private void EndWord()
    {
        if (isInWord)
        {
            Push(' ');
        }

        (window, isInWord) = (Blanks, false);
    }

    private void Push(int character)
    {
        window = ((window << Trigrams.BitsOfCharacter) | (uint)character) & ThreeCharacters;
        if (window >> (2 * Trigrams.BitsOfCharacter) != 0)
        {
            trigrams.Add(window);
            RunningStatement.ThrowIfCancelled(trigrams.Count);
        }
    }
}
