using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// The order of a language, by ICU. Any thread may use it.
///
/// 1. Texts that ICU ranks alike are ordered by their code points, so only identical texts are equal.
/// 2. Therefore a tree finds the same rows and the same duplicates with any version of ICU, and without one. Only the order differs.
/// 3. Nothing that ICU computes is stored: secondary trees are sorted at each start, and primary keys never have a collator.
/// </summary>
public sealed unsafe class Collator
{
    /// <summary>Room for ICU's UCharIterator, which has 112 bytes.</summary>
    private const int IteratorBytes = 256;

    private static readonly ConcurrentDictionary<string, Collator> Opened = new(StringComparer.Ordinal);

    private readonly nint handle;
    private readonly delegate* unmanaged<nint, char*, int, char*, int, int> compareUtf16;
    private readonly delegate* unmanaged<nint, byte*, int, byte*, int, int*, int> compareUtf8;
    private readonly delegate* unmanaged<byte*, byte*, int, void> iterate;
    private readonly delegate* unmanaged<nint, byte*, uint*, byte*, int, int*, int> nextKeyPart;

    private Collator(IcuLibrary library, string locale)
    {
        Locale = locale;
        compareUtf16 = (delegate* unmanaged<nint, char*, int, char*, int, int>)library.Export("ucol_strcoll");
        compareUtf8 = (delegate* unmanaged<nint, byte*, int, byte*, int, int*, int>)library.Export("ucol_strcollUTF8");
        iterate = (delegate* unmanaged<byte*, byte*, int, void>)library.Export("uiter_setUTF8");
        nextKeyPart = (delegate* unmanaged<nint, byte*, uint*, byte*, int, int*, int>)library.Export("ucol_nextSortKeyPart");
        int status = 0;
        fixed (byte* name = Encoding.ASCII.GetBytes(locale.Replace('-', '_') + '\0'))
        {
            handle = ((delegate* unmanaged<byte*, int*, nint>)library.Export("ucol_open"))(name, &status);
        }

        if (status > 0)
        {
            throw new DbException(SqlStates.InternalError, $"ICU could not open the collator of \"{locale}\": error {status}");
        }
    }

    public string Locale { get; }

    /// <summary>Null if ICU is not installed or does not know the language tag.</summary>
    public static Collator? Find(string locale) => Opened.TryGetValue(locale, out Collator? known) ? known
        : IcuLibrary.Installed is { } library && library.Locales.Contains(locale) ? Opened.GetOrAdd(locale, new Collator(library, locale))
        : null;

    public int Compare(string left, string right)
    {
        fixed (char* first = left, second = right)
        {
            int order = compareUtf16(handle, first, left.Length, second, right.Length);
            return order != 0 ? order : DatumComparer.CompareText(left, right);
        }
    }

    /// <summary>The same order for UTF-8.</summary>
    public int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        int status = 0;
        fixed (byte* first = left, second = right)
        {
            int order = compareUtf8(handle, first, left.Length, second, right.Length, &status);
            return order != 0 ? order : left.SequenceCompareTo(right);
        }
    }

    /// <summary>The first eight bytes of the sort key. A text with a lower prefix sorts lower.</summary>
    public ulong Prefix(ReadOnlySpan<byte> utf8)
    {
        if (utf8.IsEmpty)
        {
            return 0;
        }

        byte* iterator = stackalloc byte[IteratorBytes];
        (ulong state, ulong key, int status) = (0, 0, 0);
        fixed (byte* text = utf8)
        {
            iterate(iterator, text, utf8.Length);
            _ = nextKeyPart(handle, iterator, (uint*)&state, (byte*)&key, sizeof(ulong), &status);
        }

        return BinaryPrimitives.ReadUInt64BigEndian(new ReadOnlySpan<byte>(&key, sizeof(ulong)));
    }
}
