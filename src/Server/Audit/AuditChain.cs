using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Logging;
using Microsoft.Win32.SafeHandles;

namespace Picodata.Server;

/// <summary>
/// The chain of one writer of the audit log. Thread-safe.
///
/// 1. An instance keeps the end of its chain in <see cref="HeadFile"/>, so the chain goes on across restarts, whatever the destination is.
/// 2. The head is saved after its line was written. After a crash it may name an earlier line, but never one that was not written.
/// </summary>
internal sealed class AuditChain(byte[]? key, ILogger log)
{
    /// <summary>In the instance's directory: the chain's id and its last hash, in hexadecimal, separated by a space.</summary>
    public const string HeadFile = "audit.head";

    private readonly Lock gate = new();
    private ulong id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private UInt128 last;
    private string? headPath;
    private bool hasWarned;

    /// <summary>Null when the directory has no head, or a damaged one.</summary>
    public static (ulong Chain, UInt128 Hash)? ReadHead(string directory)
    {
        string path = Path.Combine(directory, HeadFile);
        return File.Exists(path) && File.ReadAllText(path).TrimEnd().Split(' ') is [var first, var second]
            && ulong.TryParse(first, NumberStyles.AllowHexSpecifier, null, out ulong chain) && AuditSeal.Parse(second) is { } hash
                ? (chain, hash)
                : null;
    }

    /// <summary>Continues the directory's chain, and keeps the head there. The caller must hold the directory's lock.</summary>
    public void KeepIn(string directory)
    {
        lock (gate)
        {
            headPath = Path.Combine(directory, HeadFile);
            if (last != 0)
            {
                return;
            }

            if (ReadHead(directory) is { } head)
            {
                (id, last) = head;
            }
            else if (File.Exists(headPath))
            {
                log.LogWarning("{Path} is damaged, so the audit log starts a new chain", headPath);
            }
        }
    }

    /// <summary>Seals the next line. It counts once <see cref="Advance"/> gets its hash.</summary>
    public (string Line, UInt128 Hash) Seal(string json)
    {
        lock (gate)
        {
            return AuditSeal.Append(json, id, last, key);
        }
    }

    /// <summary>Notes that a sealed line was written.</summary>
    public void Advance(UInt128 hash, bool savesHead)
    {
        lock (gate)
        {
            last = hash;
            if (savesHead && headPath is not null)
            {
                Save(headPath);
            }
        }
    }

    /// <summary>One small write in place, which needs no new room on a full disk.</summary>
    private void Save(string path)
    {
        try
        {
            using SafeFileHandle file = File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
            byte[] head = Encoding.ASCII.GetBytes($"{id:x16} {last:x32}\n");
            RandomAccess.Write(file, head, 0);
            RandomAccess.SetLength(file, head.Length);
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            if (!hasWarned)
            {
                hasWarned = true;
                log.LogWarning("the end of the audit log's chain cannot be saved in {Path}: {Reason}", path, refused.Message);
            }
        }
    }
}
