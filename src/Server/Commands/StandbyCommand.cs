using System.CommandLine;
using static Picodata.Server.RestoreOptions;

namespace Picodata.Server;

/// <summary><c>picodata standby</c>.</summary>
internal static class StandbyCommand
{
    private static readonly Option<bool> Incomplete = new("--incomplete")
    {
        Description = "Promote the standby even if it lacks commits; list what is left out, and exit with code 3",
    };

    public static Command Create() => new("standby", "Control a standby cluster, which `picodata restore --standby` creates")
    {
        Create(StandbyAction.Promote, "Apply the archive to its end or to a point in time, then accept writes", [.. OfMoments, Incomplete]),
        Create(StandbyAction.Pause, "Stop applying the archive, at once or after advancing to a point in time", OfMoments),
        Create(StandbyAction.Resume, "Follow the archive again", []),
    };

    private static Command Create(StandbyAction action, string description, Option[] options)
    {
        var command = new Command(action.ToString().ToLowerInvariant(), description);
        Array.ForEach(options, command.Options.Add);
        var peer = new PeerOptions(command, "--service-password-file", "PICODATA_SERVICE_PASSWORD_FILE", 120);
        command.SetAction((parsed, cancel) => RunAsync(ReadOrder(action, parsed), peer.Reach(parsed), cancel));
        return command;
    }

    private static StandbyOrder ReadOrder(StandbyAction action, ParseResult parsed) => new(action)
    {
        Time = Moment(parsed, hasArchive: false)?.Time,
        Lsn = parsed.GetValue(ToLsn),
        BeforeLsn = parsed.GetValue(BeforeTransaction),
        Name = parsed.GetValue(ToName),
        AcceptsLess = parsed.GetValue(Incomplete),
    };

    private static async Task<int> RunAsync(StandbyOrder order, PeerReach reach, CancellationToken cancel)
    {
        using var stop = new StopSignal(cancel);
        byte[] question = JsonMessage.Encode(order).ToArray();
        try
        {
            while (true)
            {
                ReadOnlyMemory<byte> bytes = await reach.CallFirstAsync(StandbyOrder.Procedure, question, stop.Token);
                StandbyAnswer answer = JsonMessage.Decode<StandbyAnswer>(bytes);
                if (answer.IsDone)
                {
                    return Conclude(order, answer);
                }

                Console.Error.WriteLine($"applying the archive: at {answer.Position}");
            }
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            throw new InterruptedException("`picodata status` shows whether the cluster is still a standby, and whether it is paused");
        }
    }

    private static int Conclude(StandbyOrder order, StandbyAnswer answer)
    {
        Console.Out.WriteLine(order.Action switch
        {
            StandbyAction.Pause => $"the standby is paused at {answer.Position}",
            StandbyAction.Resume => $"the standby follows the archive from {answer.Position}",
            _ when answer.LeftOut is null || order.AcceptsLess => $"the standby was promoted at {answer.Position}, and accepts writes",
            _ => throw new ConfigException(
                $"the standby was not promoted, because it may lack {answer.LeftOut}\n"
                + "If that cannot be corrected, --incomplete gives up those commits, with exit code 3"
                + (answer.Position.IsPaused ? ". The standby stays paused until `picodata standby resume`" : "")),
        });
        return RestoreReport.TellLeftOut(answer.LeftOut is null ? [] : [answer.LeftOut]);
    }
}
