using System.CommandLine;
using System.IO.Compression;
using Picodata.Core;

namespace Picodata.Server;

/// <summary><c>picodata audit verify</c>: finds changed, removed and inserted lines in the files of an audit log.</summary>
internal static class AuditCommand
{
    private const int MostChainsShown = 10;

    public static Command Create()
    {
        var files = new Argument<string[]>("FILE")
        {
            Arity = ArgumentArity.OneOrMore,
            Description = "Files of the audit log, oldest first; a name that ends in .gz is decompressed",
        };
        var key = new Option<string?>("--key-file") { HelpName = "FILE", Description = "Key that the log was written with" };
        var directories = new Option<string[]>("--instance-dir")
        {
            HelpName = "DIR",
            Description = "Require the last line that this instance has written; may be repeated",
        };
        var expected = new Option<string[]>("--expect")
        {
            HelpName = "HASH",
            Description = "Require the line with this hash, which an earlier check printed; may be repeated",
        };
        var complete = new Option<bool>("--complete") { Description = "Require every chain from its first line" };
        var verify = new Command("verify", "Find changed, removed and inserted lines in an audit log")
        {
            Arguments = { files },
            Options = { key, directories, expected, complete },
        };
        verify.SetAction(parsed =>
        {
            // the heads are read first, because a running instance goes on writing
            (UInt128, string)[] required =
                [.. (parsed.GetValue(directories) ?? []).Select(HeadOf), .. (parsed.GetValue(expected) ?? []).Select(Expected)];
            var check = new AuditCheck(parsed.GetValue(key) is { } path ? AuditSeal.ReadKey(path) : null, parsed.GetValue(complete));
            Array.ForEach(parsed.GetValue(files)!, file => Read(file, check));
            check.End(required);
            return Print(check, isKeyed: parsed.GetValue(key) is not null, knowsEnd: required.Length > 0);
        });
        return new Command("audit", "Work with the audit log") { Subcommands = { verify } };
    }

    private static (UInt128, string) HeadOf(string directory) => AuditChain.ReadHead(directory) is { } head
        ? (head.Hash, $"the last one of {directory}")
        : throw new ConfigException($"{directory} has no readable {AuditChain.HeadFile}; name the directory of an instance with --audit");

    private static (UInt128, string) Expected(string text) =>
        (AuditSeal.Parse(text) ?? throw new ConfigException($"--expect {text}: a hash has 32 hexadecimal digits"), "--expect");

    private static void Read(string file, AuditCheck check)
    {
        try
        {
            using var stored = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            bool isPacked = file.EndsWith(".gz", StringComparison.Ordinal);
            using var reader = new StreamReader(isPacked ? new GZipStream(stored, CompressionMode.Decompress) : stored);
            for (long number = 1; reader.ReadLine() is { } line; number++)
            {
                check.Add(line, $"{file}:{number}");
            }
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new ConfigException($"{file} cannot be read: {unreadable.Message}");
        }
    }

    private static int Print(AuditCheck check, bool isKeyed, bool knowsEnd)
    {
        foreach (string line in check.Problems.Concat(check.Notes.Select(note => "note: " + note)))
        {
            Console.Out.WriteLine(PlainText.Of(line));
        }

        if (check.ProblemCount > 0)
        {
            Console.Out.WriteLine($"the audit log is NOT intact; problems: {check.ProblemCount}");
            return 1;
        }

        foreach (ChainEnd end in check.Chains.OrderByDescending(one => one.Lines).Take(MostChainsShown))
        {
            string start = end.IsWhole ? "" : $", begun before {PlainText.Of(end.Start)}";
            Console.Out.WriteLine($"chain {end.Chain:x16}: {end.Lines} lines{start}, last hash {end.Hash:x32}");
        }

        Console.Out.WriteLine($"the audit log is intact; lines: {check.Chains.Sum(end => end.Lines)}, chains: {check.Chains.Count}");
        if (!knowsEnd)
        {
            Console.Out.WriteLine("note: lines removed from the end are found only with --instance-dir or --expect");
        }

        if (!isKeyed)
        {
            Console.Out.WriteLine("note: without a key, whoever can write the log can also compute its hashes again");
        }

        return 0;
    }
}
