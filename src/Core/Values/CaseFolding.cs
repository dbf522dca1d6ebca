using System.Text;

namespace Picodata.Core;

/// <summary>
/// The order of texts without regard to case: by the code points of their lower-case forms. Values of <c>citext</c> and the indexes over
/// them must agree on it, so both use this class.
/// </summary>
public static class CaseFolding
{
    /// <summary>The result has the text's length, and each character keeps its position.</summary>
    public static string Fold(string text) => text.ToLowerInvariant();

    public static int Compare(ReadOnlySpan<byte> leftUtf8, ReadOnlySpan<byte> rightUtf8)
    {
        while (!leftUtf8.IsEmpty && !rightUtf8.IsEmpty)
        {
            Rune.DecodeFromUtf8(leftUtf8, out Rune left, out int leftLength);
            Rune.DecodeFromUtf8(rightUtf8, out Rune right, out int rightLength);
            if (left != right && Rune.ToLowerInvariant(left).CompareTo(Rune.ToLowerInvariant(right)) is not 0 and var order)
            {
                return order;
            }

            leftUtf8 = leftUtf8[leftLength..];
            rightUtf8 = rightUtf8[rightLength..];
        }

        return leftUtf8.Length.CompareTo(rightUtf8.Length);
    }
}
