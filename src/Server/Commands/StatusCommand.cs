using System.CommandLine;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary><c>picodata status</c>: instances by tier and failure domain, then replication and what the cluster would survive.</summary>
internal static class StatusCommand
{
    public static Command Create()
    {
        var command = new Command("status", "Show the instances of the cluster, their replication, and which failures the cluster would survive");
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 20);
        command.SetAction(async (parsed, cancel) =>
        {
            PeerReach reach = peer.Reach(parsed);
            ReadOnlyMemory<byte> answer = await reach.CallFirstAsync(StatusDesk.Procedure, [0x90], cancel);
            Console.Out.Write(new MsgPackReader(answer.Span).ReadString());
            Console.Out.Write(await ScrubCommand.DescribeAsync(reach, cancel));
            return 0;
        });
        return command;
    }
}
