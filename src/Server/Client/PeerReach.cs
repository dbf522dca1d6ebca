using Picodata.Core;

namespace Picodata.Server;

/// <summary>How a command reaches instances.</summary>
/// <param name="Addresses">At least one.</param>
/// <param name="Limit">For each call.</param>
internal sealed record PeerReach(IReadOnlyList<string> Addresses, PeerProof Proof, TimeSpan Limit)
{
    /// <summary>The option that names the file with the service password.</summary>
    public string PasswordFlag { get; init; } = "--service-password-file";

    /// <summary>
    /// Calls one procedure of the first peer and gives its answer. What goes wrong is a <see cref="ConfigException"/> with the peer's
    /// address.
    /// </summary>
    public async Task<ReadOnlyMemory<byte>> CallFirstAsync(string procedure, byte[] arguments, CancellationToken cancel)
    {
        try
        {
            return await CallAsync(Addresses[0], procedure, arguments, cancel);
        }
        catch (PeerException failed)
        {
            throw new ConfigException(failed.Failure == PeerFailure.Refused
                || failed.Message.Contains(Addresses[0], StringComparison.Ordinal) ? failed.Message : $"{Addresses[0]}: {failed.Message}");
        }
    }

    /// <summary>Calls one procedure. Throws <see cref="PeerException"/>, also when time runs out.</summary>
    public async Task<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, byte[] arguments, CancellationToken cancel)
    {
        using var limit = new CancellationTokenSource(Limit);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        bool isConnected = false;
        try
        {
            await using PeerLine line = await PeerLine.ConnectAsync(address, Proof, PeerIdentity.Tool, Limit, either.Token);
            isConnected = true;
            line.Listen(Limit);
            return await line.CallAsync(procedure, arguments, either.Token);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !cancel.IsCancellationRequested)
        {
            throw new PeerException(
                PeerFailure.Unknown, $"no answer within {Limit.TotalSeconds} s{(isConnected ? "" : $"; {PeerLine.PortHint}")}");
        }
        catch (PeerException refused) when (refused.Message == Iproto.WrongPassword)
        {
            throw new PeerException(
                refused.Failure, $"the cluster's service password is missing or wrong: give {PasswordFlag} with the file "
                    + $"{ServiceCookie.FileName} of an instance's directory", refused.Code);
        }
    }
}
