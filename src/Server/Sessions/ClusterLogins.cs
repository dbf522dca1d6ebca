using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Wrong passwords are counted at the home's primary, also those that were said to other instances (<c>forward=off</c>): more instances are no more guesses. While nobody answers there, each instance counts for itself.
/// </summary>
internal sealed class ClusterLogins(InstanceContext here, Membership member, SqlInRole sql)
{
    public const string Procedure = ".proc_login_judged";

    /// <summary>Who logs in waits no longer for it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>Null unless <c>instance.ldap.enabled</c> is true.</summary>
    public ILdapServer? Ldap { get; } = here.Config.Ldap is { } settings ? LdapServer.Open(settings, here.Log) : null;

    /// <summary>What the home's primary answers to others.</summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments)
    {
        var reader = new MsgPackReader(arguments.Span);

        // 0.2.0 neither sends nor reads the third field
        int fields = reader.ReadArrayHead();
        string user = reader.ReadString();
        LoginVerdict verdict = sql.Judge(user, reader.ReadBoolean(), fields > 2 && reader.ReadBoolean()) ?? throw new PeerException(PeerFailure.Refused, $"{member.Self.Name} is not the home's primary");
        var answer = new MsgPackWriter(4);
        answer.WriteUInt64((ulong)verdict);
        return new ValueTask<ReadOnlyMemory<byte>>(answer.WrittenMemory);
    }

    /// <summary>Null when this instance is the one that counts, or nobody answers there.</summary>
    public async ValueTask<LoginVerdict?> JudgeAsync(string user, bool isRight, bool isHttp)
    {
        if (sql.IsOpen && member.IsHome || member.HomePrimaryAddress() is not { } address)
        {
            return null;
        }

        var question = new MsgPackWriter();
        question.WriteArrayHead(3);
        question.WriteString(user);
        question.WriteBoolean(isRight);
        question.WriteBoolean(isHttp);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(here.Ending);
        limit.CancelAfter(Patience);
        try
        {
            ReadOnlyMemory<byte> answer = await here.Network.CallAsync(address, Procedure, question.WrittenMemory, limit.Token).ConfigureAwait(false);
            return (LoginVerdict)new MsgPackReader(answer.Span).ReadUInt32();
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException)
        {
            here.Log.LogDebug("login attempts are counted locally, because {Address} did not answer: {Reason}", address, silent.Message);
            return null;
        }
    }
}
