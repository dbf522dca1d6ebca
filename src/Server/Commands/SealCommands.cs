using System.CommandLine;
using System.Security.Cryptography;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The commands of <c>picodata integrity</c> for the signed list of a cluster's definitions.</summary>
internal static class SealCommands
{
    private const int LongestMinutes = 24 * 60;

    private static readonly Option<int> Minutes = new("--minutes")
    {
        HelpName = "N",
        Description = $"How long changes are permitted, at most {LongestMinutes}",
        DefaultValueFactory = _ => 60,
    };

    private delegate Task<DefinitionState> Call(byte[]? seal);

    public static List<Command> Create() =>
    [
        Of("seal", "Sign the cluster's definitions, and refuse changes to them", SealAsync, IntegrityCommand.Key),
        Of("open", "Permit changes to the sealed definitions for a limited time", OpenAsync, Minutes, IntegrityCommand.Key),
        Of("diff", "Compare the definitions with their seal; exit code 1 if they differ", DiffAsync),
        Of("unseal", "Remove the seal of the definitions", UnsealAsync),
    ];

    private static Command Of(string name, string description, Func<ParseResult, Call, Task<int>> run, params Option[] options)
    {
        var command = new Command(name, description);
        Array.ForEach(options, command.Options.Add);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 60);
        command.SetAction((parsed, cancel) =>
        {
            PeerReach reach = peer.Reach(parsed);
            return run(parsed, async seal =>
                SealService.Decode((await reach.CallFirstAsync(SealService.Procedure, SealService.Request(seal), cancel)).Span));
        });
        return command;
    }

    private static async Task<int> SealAsync(ParseResult parsed, Call call)
    {
        using ECDsa key = IntegrityCommand.DirectoryOf(parsed).ReadPrivateKey(parsed.GetValue(IntegrityCommand.Key));
        DefinitionState state = await call(null);
        SignedList? old = SignedList.TryParse(state.Seal, SignedList.Definitions);
        SignedList seal = Next(old, state.Digests);
        await call(seal.Sign(key));
        IntegrityCommand.Print(old is null ? [] : Difference.Between(old.Digests, seal.Digests));
        Console.Out.WriteLine($"signed seal {seal.Serial} with {seal.Digests.Count} definitions");
        return 0;
    }

    /// <summary>The open seal keeps the old digests, so that the next seal can say what has changed.</summary>
    private static async Task<int> OpenAsync(ParseResult parsed, Call call)
    {
        if (parsed.GetValue(Minutes) is not (> 0 and <= LongestMinutes and var minutes))
        {
            throw new ConfigException($"--minutes must be between 1 and {LongestMinutes}");
        }

        using ECDsa key = IntegrityCommand.DirectoryOf(parsed).ReadPrivateKey(parsed.GetValue(IntegrityCommand.Key));
        SignedList old = Verified(await call(null), IntegrityDirectory.PublicPart(key));
        DateTimeOffset end = DateTimeOffset.UtcNow.AddMinutes(minutes);
        await call((Next(old, old.Digests) with { OpenUntil = end }).Sign(key));
        Console.Out.WriteLine(
            $"the definitions may be changed until {SignedList.TimeText(end)}; run `picodata integrity seal` before then, or every change "
            + "becomes a violation");
        return 0;
    }

    private static async Task<int> DiffAsync(ParseResult parsed, Call call)
    {
        string key = IntegrityCommand.ReadList(parsed).SealedBy
            ?? throw new ConfigException("the list of files names no key for the seal: run `picodata integrity renew --sealed-by PATH`");
        DefinitionState state = await call(null);
        SignedList seal = Verified(state, key);
        List<Difference> differences = Difference.Between(seal.Digests, state.Digests);
        if (!seal.IsOpen(DateTimeOffset.UtcNow))
        {
            return IntegrityCommand.Report(differences, $"the definitions match seal {seal.Serial}");
        }

        IntegrityCommand.Print(differences);
        Console.Out.WriteLine($"the definitions are open until {SignedList.TimeText(seal.OpenUntil!.Value)}");
        return differences.Count == 0 ? 0 : 1;
    }

    private static async Task<int> UnsealAsync(ParseResult parsed, Call call)
    {
        await call([]);
        Console.Out.WriteLine("the definitions have no seal now");
        return 0;
    }

    private static SignedList Next(SignedList? old, IReadOnlyDictionary<string, string> digests) => new(SignedList.Definitions, digests)
    {
        Serial = (old?.Serial ?? 0) + 1,
        Signed = DateTimeOffset.UtcNow,
        Signer = Environment.UserName,
    };

    private static SignedList Verified(DefinitionState state, string key)
    {
        (SignedList? seal, List<Difference> differences) = SealRules.Check(state, key, DateTimeOffset.UtcNow);
        return seal ?? throw new ConfigException($"{differences[0]}; `picodata integrity seal` signs the definitions as they are now");
    }
}
