using System.Collections.Frozen;
using System.Text;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>A command that concerns the connection or the server, and no key.</summary>
/// <param name="Arity">As <see cref="Command.Arity"/>.</param>
internal sealed record SessionCommand(string Name, int Arity, Func<Client, byte[][], ValueTask<Reply>> RunAsync)
{
    public const int Databases = 16;

    public static FrozenDictionary<string, SessionCommand> ByName { get; } = ((SessionCommand[])
    [
        new("auth", -2, AuthenticateAsync) { IsBeforeLogin = true },
        new("hello", -1, GreetAsync) { IsBeforeLogin = true },
        Simple("quit", -1, Quit) with { IsBeforeLogin = true, IsImmediate = true, IsForSubscribers = true },
        Simple("ping", -1, Ping) with { IsForSubscribers = true },
        Simple("echo", 2, (_, request) => Reply.Of(request[1])),
        Simple("select", 2, Select),
        Simple("time", 1, (client, _) => ServerFacts.Time(client.Server.Rights.Time)),
        Simple("client", -2, DescribeClient) with { Check = CheckClientArity },
        Simple("info", -1, ServerFacts.Describe),
        Simple("config", -2, ServerFacts.Configuration),
        Simple("command", -1, (_, request) => ServerFacts.Commands(request)),
        Simple("multi", 1, (client, _) => Transactions.Begin(client.State)) with { IsImmediate = true },
        Simple("discard", 1, (client, _) => Transactions.Discard(client.State)) with { IsImmediate = true },
        new("exec", 1, (client, _) => Transactions.ExecuteAsync(client)) { IsImmediate = true },
        new("watch", -2, Transactions.WatchAsync) { IsImmediate = true, Needs = Permission.Read },
        Simple("unwatch", 1, (client, _) => Transactions.Unwatch(client.State)),
        new("publish", 3, async (client, request) => Reply.Of(await client.Server.Channels.PublishAsync(request[1], request[2])))
        {
            Needs = Permission.Write,
        },
        Subscription("subscribe", -2, (subscriber, names) => subscriber.Subscribe(names, isPattern: false)),
        Subscription("psubscribe", -2, (subscriber, names) => subscriber.Subscribe(names, isPattern: true)),
        Subscription("unsubscribe", -1, (subscriber, names) => subscriber.Unsubscribe(names, isPattern: false)),
        Subscription("punsubscribe", -1, (subscriber, names) => subscriber.Unsubscribe(names, isPattern: true)),
    ]).ToFrozenDictionary(command => command.Name);

    public Permission Needs { get; init; }

    public bool IsBeforeLogin { get; init; }

    /// <summary>Refuses a wrong subcommand before MULTI queues it.</summary>
    public Action<byte[][]>? Check { get; init; }

    /// <summary>MULTI does not queue it.</summary>
    public bool IsImmediate { get; init; }

    /// <summary>A client with subscriptions may send it.</summary>
    public bool IsForSubscribers { get; init; }

    /// <summary>Null unless the argument is the number of a database.</summary>
    public static int? DatabaseOf(byte[] argument) =>
        Numbers.TryInteger(argument, out long db) && db is >= 0 and < Databases ? (int)db : null;

    public static CommandException UnknownSubcommand(byte[][] request) =>
        new($"ERR unknown subcommand '{Bytes.Excerpt(request[1])}'. Try {Bytes.Word(request[0]).ToUpperInvariant()} HELP.");

    private static SessionCommand Simple(string name, int arity, Func<Client, byte[][], Reply> run) =>
        new(name, arity, (client, request) => new(run(client, request)));

    private static SessionCommand Subscription(string name, int arity, Func<Subscriber, byte[][], Reply> run) =>
        Simple(name, arity, (client, request) => run(client.Subscriber, request[1..]))
            with
        { IsForSubscribers = true, Needs = Permission.Read };

    private static Reply Quit(Client client, byte[][] request)
    {
        client.IsClosing = true;
        return Reply.Ok;
    }

    private static Reply Ping(Client client, byte[][] request) =>
        request.Length > 2 ? throw CommandException.Arity("ping")
        : client.Subscriber.Count > 0 ? Reply.Array(Reply.Of("pong"), Reply.Of(request.ElementAtOrDefault(1) ?? []))
        : request.Length == 2 ? Reply.Of(request[1])
        : Reply.Status("PONG");

    private static Reply Select(Client client, byte[][] request)
    {
        Numbers.Integer(request[1]);
        client.State.Db = DatabaseOf(request[1]) ?? throw new CommandException("ERR DB index is out of range");
        return Reply.Ok;
    }

    private static async ValueTask<Reply> AuthenticateAsync(Client client, byte[][] request)
    {
        string named =
            request.Length switch { 2 => "default", 3 => Encoding.UTF8.GetString(request[1]), _ => throw CommandException.Syntax };
        string user = named == "default" ? client.Server.Options.CurrentValue.DefaultUser : named;
        try
        {
            client.LogIn(await client.Server.Rights.LogInAsync(user, request[^1], client.Connection)
                ?? throw new CommandException("WRONGPASS invalid username-password pair or user is disabled."));
            return Reply.Ok;
        }
        catch (DatabaseException failed)
        {
            throw new CommandException($"TRYAGAIN {failed.Message}");
        }
    }

    private static async ValueTask<Reply> GreetAsync(Client client, byte[][] request)
    {
        if (request.Length > 1 && Numbers.Integer(request[1], "ERR Protocol version is not an integer or out of range") != 2)
        {
            throw new CommandException("NOPROTO unsupported protocol version");
        }

        for (byte[][] rest = [.. request.Skip(2)]; rest.Length > 0; rest = rest[(Bytes.Word(rest[0]) == "auth" ? 3 : 2)..])
        {
            _ = (Bytes.Word(rest[0]), rest.Length) switch
            {
                ("auth", >= 3) => await AuthenticateAsync(client, rest[..3]),
                ("setname", >= 2) => SetName(client, rest[1]),
                _ => throw new CommandException($"ERR Syntax error in HELLO option '{Bytes.Excerpt(rest[0])}'"),
            };
        }

        return client.User is null
            ? throw new CommandException("NOAUTH HELLO must be called with the client already authenticated")
            : ServerFacts.Greeting(client.State.Id);
    }

    private static void CheckClientArity(byte[][] request)
    {
        string name = Bytes.Word(request[1]);
        if (request.Length != name switch { "id" or "getname" => 2, "setname" => 3, _ => throw UnknownSubcommand(request) })
        {
            throw CommandException.Arity($"client|{name}");
        }
    }

    private static Reply DescribeClient(Client client, byte[][] request) => Bytes.Word(request[1]) switch
    {
        "id" => Reply.Of(client.State.Id),
        "getname" => Reply.Of(client.State.Name),
        _ => SetName(client, request[2]),
    };

    private static Reply SetName(Client client, byte[] name)
    {
        client.State.Name = name.AsSpan().ContainsAnyExceptInRange((byte)'!', (byte)'~')
            ? throw new CommandException("ERR Client names cannot contain spaces, newlines or special characters.")
            : name.Length > 0 ? name : null;
        return Reply.Ok;
    }
}
