using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// The instance's side of <c>picodata integrity seal</c>. Any instance passes a request on to the home's primary.
///
/// A request is <c>[]</c> to read, or <c>[seal]</c> to replace the seal; an empty seal removes it. The answer is the state before the
/// request, <c>[seal, {name: digest}]</c>.
/// </summary>
/// <param name="requiredKey">The key that this instance's list of files demands; null when it demands none.</param>
internal sealed class SealService(InstanceContext here, Membership member, SqlInRole sql, Func<IAuditLog> audit, Func<string?> requiredKey)
{
    public const string Procedure = ".proc_integrity_seal";

    private const string AtHome = ".proc_integrity_seal_at_home";

    /// <param name="seal">Null to read.</param>
    public static byte[] Request(byte[]? seal)
    {
        var request = new MsgPackWriter();
        request.WriteArrayHead(seal is null ? 0 : 1);
        if (seal is not null)
        {
            request.WriteBinary(seal);
        }

        return request.ToArray();
    }

    public static DefinitionState Decode(ReadOnlySpan<byte> answer)
    {
        var reader = new MsgPackReader(answer);
        reader.ReadArrayHead();
        byte[] seal = reader.ReadBinary().ToArray();
        var digests = new Dictionary<string, string>(StringComparer.Ordinal);
        for (int left = reader.ReadMapHead(); left > 0; left--)
        {
            digests.Add(reader.ReadString(), reader.ReadString());
        }

        return new DefinitionState(digests, seal);
    }

    public void Serve()
    {
        here.Services.Add(Procedure, (arguments, cancel) => member.HomePrimaryAddress() is { } home
            ? here.Network.CallAsync(home, AtHome, arguments, cancel)
            : AnswerAsync(arguments, cancel));
        here.Services.Add(AtHome, AnswerAsync);
    }

    private static byte[] Encode(DefinitionState state)
    {
        var answer = new MsgPackWriter();
        answer.WriteArrayHead(2);
        answer.WriteBinary(state.Seal);
        answer.WriteMapHead(state.Digests.Count);
        foreach ((string name, string digest) in state.Digests)
        {
            answer.WriteString(name);
            answer.WriteString(digest);
        }

        return answer.ToArray();
    }

    private static PeerException Refused(string reason) => new(PeerFailure.Refused, reason);

    private async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        var request = new MsgPackReader(arguments.Span);
        byte[]? seal = request.ReadArrayHead() == 0 ? null : request.ReadBinary().ToArray();
        DefinitionState? state = null;
        Task written = Task.CompletedTask;
        try
        {
            await sql.UseAsync(engine =>
            {
                if (sql.IsOpen && member.IsHome)
                {
                    var definitions = new SealedDefinitions(engine);
                    state = definitions.Read();
                    written = seal is null ? written : Replace(definitions, state, seal, cancel);
                }
            }, cancel);
            await written;
        }
        catch (Exception refused) when (refused is DbException or InvalidDataException)
        {
            throw Refused($"the seal was not confirmed: {refused.Message}");
        }

        return Encode(state ?? throw Refused("the home replicaset has no primary right now: run the command again"));
    }

    /// <summary>Refuses a seal that would shut the users out at once.</summary>
    private Task Replace(SealedDefinitions definitions, DefinitionState state, byte[] bytes, CancellationToken cancel)
    {
        if (!sql.Writes)
        {
            throw Refused("a standby cluster has the seal of its source: run the command there");
        }

        string? key = requiredKey();
        AuditEvent what = new("integrity_unsealed", AuditSeverity.High, InstanceAudit.Admin, "the seal of the definitions was removed");
        if (bytes.Length > 0)
        {
            SignedList seal = key is null
                ? SignedList.Parse(bytes, SignedList.Definitions)
                : SignedList.Verify(bytes, SignedList.Definitions, key);
            if (seal.OpenUntil is null && Difference.Between(seal.Digests, state.Digests) is [var first, ..])
            {
                throw Refused($"{first} while the seal was being signed: run the command again");
            }

            what = IntegrityVerdict.Renewal(SignedList.TryParse(state.Seal, SignedList.Definitions), seal);
        }
        else if (key is not null)
        {
            throw Refused($"{member.Self.Name} requires a seal: first run `picodata integrity renew --no-seal` on every machine");
        }

        Task written = definitions.WriteAsync(bytes, cancel);
        audit().TellEverywhere([what]);
        return written;
    }
}
