using System.CommandLine;
using System.Security.Cryptography;

namespace Picodata.Server;

/// <summary><c>picodata integrity</c>, and its commands for the signed list of one machine's files.</summary>
internal static class IntegrityCommand
{
    private const string UsualDirectory = "/etc/picodata/integrity", Variable = "PICODATA_INTEGRITY_DIR";

    public static readonly Option<string?> Key = new("--key")
    {
        HelpName = "PATH",
        Description = "Private key (PEM, ECDSA) [default: integrity.key in the directory]",
    };

    private static readonly Option<string?> Place = new("--dir")
    {
        HelpName = "DIR",
        Description = $"Directory of the signed list and its keys [default: {UsualDirectory}] [env: {Variable}]",
        Recursive = true,
    };

    private static readonly Option<string?> Program = new("--program")
    {
        HelpName = "DIR",
        Description = "Directory of the program [default: that of this command]",
    };

    private static readonly Option<string?> Config = new("--config")
    {
        HelpName = "PATH",
        Description = "Add this configuration file, with the CA certificates and public keys that it names",
    };

    private static readonly Option<string[]> Added = new("--file") { HelpName = "PATH", Description = "Add this file; may be repeated" };

    private static readonly Option<string?> SealedBy = new("--sealed-by")
    {
        HelpName = "PATH",
        Description = "Check the definitions too: they must have a seal that matches this public key",
    };

    private static readonly Option<bool> NoSeal = new("--no-seal") { Description = "Stop checking the definitions" };

    private static readonly Option<bool> ProgramOnly = new("--program-only")
    {
        Description = "Keep the listed digests of the configuration files, as after an upgrade",
    };

    public static Command Create()
    {
        var make = new Command("make", "Create the keys if they are missing, and sign the first list of program and configuration files")
        {
            Options = { Config, Added, SealedBy, Program, Key },
        };
        var renew = new Command("renew", "Sign the files as they are now, and print what has changed")
        {
            Options = { Config, Added, SealedBy, NoSeal, ProgramOnly, Program, Key },
        };
        var verify = new Command("verify", "Compare the files with the signed list; exit code 1 if they differ") { Options = { Program } };
        make.SetAction(parsed => Explained(() => Make(parsed)));
        renew.SetAction(parsed => Explained(() => Sign(parsed, ReadList(parsed))));
        verify.SetAction(parsed => Report(new FileCheck(ProgramOf(parsed), []).Run(ReadList(parsed)), "the files match the signed list"));
        var command = new Command("integrity", "Sign and verify the program, the configuration and the definitions")
        {
            Options = { Place },
            Subcommands = { make, renew, verify },
        };
        SealCommands.Create().ForEach(command.Subcommands.Add);
        return command;
    }

    public static IntegrityDirectory DirectoryOf(ParseResult parsed) =>
        new(Path.GetFullPath(parsed.GetValue(Place) ?? Environment.GetEnvironmentVariable(Variable) ?? UsualDirectory));

    public static SignedList ReadList(ParseResult parsed)
    {
        IntegrityDirectory directory = DirectoryOf(parsed);
        try
        {
            return directory.Read().List;
        }
        catch (InvalidDataException invalid)
        {
            throw new ConfigException(
                $"{directory.ListPath} is not valid: {invalid.Message}; to start over, remove it and run `picodata integrity make`");
        }
    }

    /// <summary>Prints the differences, or the text if there are none. Returns the exit code.</summary>
    public static int Report(List<Difference> differences, string whenNone)
    {
        Print(differences);
        Console.Out.WriteLine(differences.Count == 0 ? whenNone : $"INTEGRITY VIOLATION: differences: {differences.Count}");
        return differences.Count == 0 ? 0 : 1;
    }

    public static void Print(List<Difference> differences) =>
        differences.ForEach(one => Console.Out.WriteLine(Core.PlainText.Of($"{one.Object}: {one}")));

    private static int Explained(Func<int> command)
    {
        try
        {
            return command();
        }
        catch (InvalidDataException invalid)
        {
            throw new ConfigException(invalid.Message);
        }
    }

    private static string ProgramOf(ParseResult parsed) => parsed.GetValue(Program) ?? AppContext.BaseDirectory;

    private static int Make(ParseResult parsed)
    {
        IntegrityDirectory directory = DirectoryOf(parsed);
        if (File.Exists(directory.ListPath))
        {
            throw new ConfigException($"{directory.ListPath} already exists: use `picodata integrity renew`");
        }

        directory.Prepare(parsed.GetValue(Key));
        return Sign(parsed, null);
    }

    private static int Sign(ParseResult parsed, SignedList? old)
    {
        IntegrityDirectory directory = DirectoryOf(parsed);
        using ECDsa key = directory.ReadPrivateKey(parsed.GetValue(Key));
        Dictionary<string, string> digests = FileDigests.OfProgram(ProgramOf(parsed)).Concat(ConfigurationOf(parsed, old)).ToDictionary();
        if (digests.FirstOrDefault(entry => entry.Value.Length == 0).Key is { } unreadable)
        {
            throw new ConfigException($"{new Difference(unreadable, Difference.Unreadable)}; the list was not changed");
        }

        var list = new SignedList(SignedList.Files, digests)
        {
            Serial = (old?.Serial ?? 0) + 1,
            Signed = DateTimeOffset.UtcNow,
            Signer = Environment.UserName,
            SealedBy = parsed.GetValue(SealedBy) is { } path ? IntegrityDirectory.ReadPublicKey(path)
                : old is null || parsed.GetValue(NoSeal) ? null : old.SealedBy,
        };
        List<Difference> changes = old is null ? [] : Difference.Between(old.Digests, digests);
        if (old is not null && changes.Count == 0 && old.SealedBy == list.SealedBy && parsed.GetValue(ProgramOnly))
        {
            Console.Out.WriteLine("the program matches the signed list");
            return 0;
        }

        directory.Write(list, key);
        Print(changes);
        Console.Out.WriteLine(
            $"signed list {list.Serial} with {digests.Count} files; the definitions are {(list.SealedBy is null ? "not " : "")}checked");
        return 0;
    }

    /// <summary>A file stays on the list for as long as it exists.</summary>
    private static Dictionary<string, string> ConfigurationOf(ParseResult parsed, SignedList? old)
    {
        List<string> given = [.. (parsed.GetValue(Added) ?? []).Select(Path.GetFullPath)];
        if (parsed.GetValue(Config) is { } file)
        {
            var loader = new ConfigLoader { Inherit = place => new DirectoryConfig(new RealFileSystem(), place).Read() };
            given.AddRange(FileDigests.UsedBy(
                loader.Load(new Dictionary<string, string>(), file, [], Environment.GetEnvironmentVariable, Environment.CurrentDirectory)));
        }

        if (given.Find(path => !File.Exists(path)) is { } missing)
        {
            throw new ConfigException($"{missing} does not exist; the list was not changed");
        }

        if (old is not null && parsed.GetValue(ProgramOnly))
        {
            return given.Count == 0 ? FileDigests.Part(old, FileDigests.Configuration)
                : throw new ConfigException("--program-only cannot be used with --config or --file");
        }

        return FileDigests.OfConfiguration(given.Concat(old is null ? [] : FileDigests.ConfigurationIn(old)));
    }
}
