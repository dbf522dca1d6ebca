using System.Collections.Frozen;
using System.Runtime.InteropServices;

namespace Picodata.Storage;

/// <summary>The system's ICU, which is loaded on first use. The version is part of its file's name and of every symbol.</summary>
public sealed unsafe class IcuLibrary
{
    private const int Oldest = 50, Newest = 120;

    private static readonly Lazy<IcuLibrary?> Loaded = new(Load);

    private readonly nint handle;

    private IcuLibrary(nint handle, int version)
    {
        (this.handle, Version) = (handle, version);
        var count = (delegate* unmanaged<int>)Export("uloc_countAvailable");
        var name = (delegate* unmanaged<int, nint>)Export("uloc_getAvailable");
        var locales = new List<string> { "und" };
        for (int i = count() - 1; i >= 0; i--)
        {
            locales.Add(Marshal.PtrToStringUTF8(name(i))!.Replace('_', '-'));
        }

        Locales = locales.ToFrozenSet(StringComparer.Ordinal);
    }

    /// <summary>
    /// The file of libicui18n; null to search the system. It counts only before the first use of <see cref="Installed"/>.
    /// </summary>
    public static string? FileName { get; set; }

    /// <summary>Null where ICU is not installed.</summary>
    public static IcuLibrary? Installed => Loaded.Value;

    public int Version { get; }

    /// <summary>Language tags such as <c>ru</c> and <c>en-US</c>, and <c>und</c> for the order that no language has changed.</summary>
    public IReadOnlySet<string> Locales { get; }

    internal nint Export(string name) => NativeLibrary.GetExport(handle, $"{name}_{Version}");

    private static IcuLibrary? Load()
    {
        for (int version = Newest; version >= Oldest; version--)
        {
            if (NativeLibrary.TryLoad(FileName ?? $"libicui18n.so.{version}", out nint handle)
                && NativeLibrary.TryGetExport(handle, $"ucol_open_{version}", out _))
            {
                return new IcuLibrary(handle, version);
            }
        }

        return null;
    }
}
