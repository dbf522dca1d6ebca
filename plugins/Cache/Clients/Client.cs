using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>What all clients of an instance share.</summary>
internal sealed record ServerParts(
    IOptionsMonitor<CacheOptions> Options, CacheStore Store, Rights Rights, Channels Channels, Func<int> CountClients);

/// <summary>
/// Admits one client's commands, and collects their replies in order. Commands over keys that follow each other in a pipeline
/// become one request to the store.
/// </summary>
internal sealed class Client(IPluginConnection connection, ClientState state, Subscriber subscriber, ServerParts server)
{
    /// <summary>Another instance may push the item, so a blocking pop has to look again.</summary>
    private static readonly TimeSpan BlockingPause = TimeSpan.FromMilliseconds(25);

    private List<Call> pending = [];
    private (long Timestamp, Permission Permission)? granted;

    public IPluginConnection Connection => connection;

    public ClientState State => state;

    public Subscriber Subscriber => subscriber;

    public ServerParts Server => server;

    public List<Reply> Replies { get; } = [];

    /// <summary>The connection is closed after the replies.</summary>
    public bool IsClosing { get; set; }

    /// <summary>Null until the client has logged in, unless no password is required.</summary>
    public string? User => state.Login?.User ?? (server.Options.CurrentValue is { RequireAuth: false } open ? open.DefaultUser : null);

    public bool MaySendLargeRequests => User is not null;

    private TimeProvider Time => server.Rights.Time;

    private bool AreRightsCurrent => granted is { } last && Time.GetElapsedTime(last.Timestamp) < Rights.Lifetime;

    public ValueTask ResumeAsync(CancellationToken leaving) => state.Blocked is { } request ? TakeAsync(request, leaving) : default;

    public async ValueTask TakeAsync(byte[][] request, CancellationToken leaving)
    {
        string name = Bytes.Word(request[0]);
        (Command? command, SessionCommand? own) = (Command.ByName.GetValueOrDefault(name), SessionCommand.ByName.GetValueOrDefault(name));
        state.Blocked = null;
        try
        {
            await (AreRightsCurrent ? default : RefreshRightsAsync());
            Admit(name, request, command, own);
            if (state.Queued is not null && own is not { IsImmediate: true })
            {
                Replies.Add(Transactions.Queue(state, request));
            }
            else if (command is not null && NewCall(command, request, state.Db) is var call && !ListCommands.IsBlocking(call))
            {
                pending.Add(call);
            }
            else
            {
                await FlushAsync();
                Replies.Add(own is null ? await BlockAsync(command!, request, leaving) : await own.RunAsync(this, request));
            }
        }
        catch (Exception refused) when (refused is CommandException or DatabaseException)
        {
            await FlushAsync();
            state.IsAborted |= state.Queued is not null && own is not { IsImmediate: true };
            Replies.Add(Reply.Error(refused is CommandException ? refused.Message : $"TRYAGAIN {refused.Message}"));
        }
    }

    /// <summary>Sends an error, and closes the connection.</summary>
    public async ValueTask RefuseAsync(string message)
    {
        await FlushAsync();
        Replies.Add(Reply.Error(message));
        IsClosing = true;
    }

    /// <summary>Runs what is pending, and returns all that the client is to get now.</summary>
    public async ValueTask<List<Reply>> FinishRoundAsync()
    {
        await FlushAsync();
        if (subscriber.Count > 0 && !await MayStillReadAsync())
        {
            IsClosing = true;
            return Replies;
        }

        subscriber.TakeMessages(Replies);
        return Replies;
    }

    public Call NewCall(Command command, byte[][] request, int db) => new(command, request, db, server.Options.CurrentValue.MaxValueSize);

    public void LogIn(UserLogin login) => (state.Login, granted) = (login, null);

    public byte[] Save()
    {
        subscriber.SaveTo(state);
        return state.ToJson();
    }

    private static CommandException Unknown(byte[][] request)
    {
        string arguments = "";
        foreach (byte[] argument in request.Skip(1).TakeWhile(_ => arguments.Length < 128))
        {
            arguments += $"'{Bytes.Excerpt(argument, 128 - arguments.Length)}' ";
        }

        return new CommandException($"ERR unknown command '{Bytes.Excerpt(request[0])}', with args beginning with: {arguments}");
    }

    private void Admit(string name, byte[][] request, Command? command, SessionCommand? own)
    {
        if (!Command.Fits(command?.Arity ?? own?.Arity ?? throw Unknown(request), request.Length))
        {
            if (name == "exec")
            {
                state.EndTransaction();
                throw new CommandException("EXECABORT Transaction discarded because of: wrong number of arguments for 'exec' command");
            }

            state.IsAborted |= state.Queued is not null;
            throw CommandException.Arity(name);
        }

        own?.Check?.Invoke(request);
        if (User is null && own is not { IsBeforeLogin: true })
        {
            throw new CommandException("NOAUTH Authentication required.");
        }

        if (granted!.Value.Permission < (own?.Needs ?? (command!.Access >= Access.Overwrite ? Permission.Write : Permission.Read)))
        {
            throw new CommandException($"NOPERM this user has no permissions to run the '{name}' command");
        }

        if (subscriber.Count > 0 && own is not { IsForSubscribers: true })
        {
            throw new CommandException(
                $"ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context");
        }
    }

    private async ValueTask RefreshRightsAsync()
    {
        if (state.Login is { } login && !server.Rights.IsValid(login))
        {
            // As in Redis, the clients of a deleted user are disconnected.
            IsClosing = true;
            throw new CommandException("NOAUTH Authentication required.");
        }

        granted = (Time.GetTimestamp(), User is { } user ? await server.Rights.OfAsync(user) : Permission.None);
    }

    private async ValueTask<bool> MayStillReadAsync()
    {
        try
        {
            await (AreRightsCurrent ? default : RefreshRightsAsync());
            return granted!.Value.Permission >= Permission.Read;
        }
        catch (Exception refused) when (refused is CommandException or DatabaseException)
        {
            return false;
        }
    }

    private async ValueTask FlushAsync()
    {
        if (pending.Count > 0)
        {
            (Request request, pending) = (new Request(pending), []);
            Replies.AddRange((await server.Store.RunAsync(request))!);
        }
    }

    /// <summary>Waits by reading, which writes nothing to the log, and pops when a list has an item.</summary>
    private async ValueTask<Reply> BlockAsync(Command command, byte[][] request, CancellationToken leaving)
    {
        Call pop = NewCall(command, request, state.Db), look = NewCall(Command.ByName["exists"], request[..^1], state.Db);
        (double timeout, long begun) = (ListCommands.TimeoutOf(pop), Time.GetTimestamp());
        while (!leaving.IsCancellationRequested)
        {
            connection.Closed.ThrowIfCancellationRequested();
            await (AreRightsCurrent ? default : RefreshRightsAsync());
            Admit(command.Name, request, command, null);
            if (await RunAsync(look) is not { Kind: ':', Number: 0 } && await RunAsync(pop) is var reply && reply != Reply.NilArray)
            {
                return reply;
            }

            if (timeout > 0 && Time.GetElapsedTime(begun).TotalSeconds >= timeout)
            {
                return Reply.NilArray;
            }

            await Task.Delay(BlockingPause, Time, CancellationToken.None);
        }

        state.Blocked = request;
        return Reply.Several([]);
    }

    private async Task<Reply> RunAsync(Call call) =>
        (await server.Store.RunAsync(new Request([call]) { Abandoned = connection.Closed }))![0];
}
