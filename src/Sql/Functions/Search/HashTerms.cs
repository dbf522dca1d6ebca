using System.Runtime.InteropServices;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>
/// Terms that are 64-bit numbers. A search index never leaves its process, so these may be hashes that differ between runs.
/// </summary>
internal static class HashTerms
{
    public static void AddHash(this ITermSink terms, ulong hash) => terms.Add(MemoryMarshal.AsBytes(new ReadOnlySpan<ulong>(in hash)));

    public static TermQuery Query(ulong hash) => TermQuery.Exact(MemoryMarshal.AsBytes(new ReadOnlySpan<ulong>(in hash)));
}
