namespace Picodata.Cache;

/// <summary>
/// MULTI, EXEC and WATCH. The commands over keys run as one transaction of the database, and the others after its commit.
/// </summary>
internal static class Transactions
{
    private const int ArgumentOverhead = 32;

    private static readonly Reply Queued = Reply.Status("QUEUED");

    private static readonly Command Versions = Command.Simple(
        "watch", -2, Access.ReadKeys, KeyPlaces.All, call => Reply.Array([.. call.Keys.Select(key => Reply.Of(call.Space[key].Version))]));

    public static Reply Begin(ClientState state)
    {
        state.Queued = state.Queued is null ? [] : throw new CommandException("ERR MULTI calls can not be nested");
        return Reply.Ok;
    }

    public static Reply Queue(ClientState state, byte[][] request)
    {
        Count(state, request);
        state.Queued!.Add(request);
        return Queued;
    }

    public static Reply Discard(ClientState state)
    {
        _ = state.Queued ?? throw new CommandException("ERR DISCARD without MULTI");
        state.EndTransaction();
        return Reply.Ok;
    }

    public static async ValueTask<Reply> WatchAsync(Client client, byte[][] request)
    {
        ClientState state = client.State.Queued is null
            ? client.State
            : throw new CommandException("ERR WATCH inside MULTI is not allowed");
        Count(state, request);
        Reply versions = (await client.Server.Store.RunAsync(new Request([client.NewCall(Versions, request, state.Db)])))![0];
        state.Watched.AddRange(request.Skip(1).Zip(versions.Items ?? [], (key, version) => new WatchedKey(state.Db, key, version.Number)));
        return versions.Items is null ? versions : Reply.Ok;
    }

    public static Reply Unwatch(ClientState state)
    {
        state.EndTransaction();
        return Reply.Ok;
    }

    public static async ValueTask<Reply> ExecuteAsync(Client client)
    {
        ClientState state = client.State;
        (List<byte[][]> queued, bool isAborted) = (state.Queued ?? throw new CommandException("ERR EXEC without MULTI"), state.IsAborted);
        Dictionary<KeyName, long> watched = state.Watched.DistinctBy(NameOf).ToDictionary(NameOf, key => key.Version);
        state.EndTransaction();
        if (isAborted)
        {
            throw new CommandException("EXECABORT Transaction discarded because of previous errors.");
        }

        Call?[] calls = CallsOf(client, queued);
        var request = new Request([.. calls.OfType<Call>()]) { Watched = watched };
        if (await client.Server.Store.RunAsync(request) is not { } stored)
        {
            return Reply.NilArray;
        }

        if (request.Failure is { } failure)
        {
            return failure;
        }

        (var replies, int next) = (new Reply[calls.Length], 0);
        for (int i = 0; i < replies.Length; i++)
        {
            replies[i] = calls[i] is null ? await RunOwnAsync(client, queued[i]) : stored[next++];
        }

        return Reply.Array(replies);
    }

    private static KeyName NameOf(WatchedKey key) => new(key.Db, key.Key);

    /// <summary>Null for each command that is not over keys. A SELECT among them applies to the later ones.</summary>
    private static Call?[] CallsOf(Client client, List<byte[][]> queued)
    {
        (var calls, int db) = (new Call?[queued.Count], client.State.Db);
        for (int i = 0; i < calls.Length; i++)
        {
            string name = Bytes.Word(queued[i][0]);
            db = name == "select" ? SessionCommand.DatabaseOf(queued[i][1]) ?? db : db;
            calls[i] = Command.ByName.TryGetValue(name, out Command? command) ? client.NewCall(command, queued[i], db) : null;
        }

        return calls;
    }

    private static async ValueTask<Reply> RunOwnAsync(Client client, byte[][] request)
    {
        try
        {
            return await SessionCommand.ByName[Bytes.Word(request[0])].RunAsync(client, request);
        }
        catch (CommandException refused)
        {
            return Reply.Error(refused.Message);
        }
    }

    private static void Count(ClientState state, byte[][] request)
    {
        long bytes = state.QueuedBytes + request.Sum(argument => (long)argument.Length + ArgumentOverhead);
        state.QueuedBytes = bytes <= RequestParser.MostRequestBytes
            ? bytes
            : throw new CommandException($"OOM a transaction cannot hold more than {RequestParser.MostRequestBytes >> 20} MiB");
    }
}
