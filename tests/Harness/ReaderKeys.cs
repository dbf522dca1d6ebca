using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Picodata.Harness;

/// <summary>RSA keys for encrypted backups. The tests of a process share them, because making one takes up to a second.</summary>
public static class ReaderKeys
{
    private static readonly ConcurrentDictionary<int, Lazy<byte[]>> Made = new();

    /// <summary>Returns a copy that the caller disposes. Different numbers give different keys.</summary>
    public static RSA Get(int number = 0)
    {
        var key = RSA.Create();
        key.ImportRSAPrivateKey(Made.GetOrAdd(number, new Lazy<byte[]>(Make)).Value, out _);
        return key;
    }

    private static byte[] Make()
    {
        using var key = RSA.Create(2048);
        return key.ExportRSAPrivateKey();
    }
}
