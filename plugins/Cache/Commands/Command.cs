using System.Collections.Frozen;

namespace Picodata.Cache;

/// <summary>What a command needs of the database. The cheapest way that serves all commands of a batch is taken.</summary>
internal enum Access
{
    /// <summary>One query over the rows of its keys.</summary>
    ReadKeys,

    /// <summary>Several queries over one snapshot.</summary>
    ReadMembers,

    /// <summary>One statement that replaces strings without reading them.</summary>
    Overwrite,

    /// <summary>A transaction that locks and reads its keys first.</summary>
    Write,
}

/// <summary>Which arguments are keys.</summary>
/// <param name="Last">Negative: counted from the end.</param>
internal sealed record KeyPlaces(int First, int Last, int Step = 1)
{
    public static KeyPlaces None { get; } = new(1, 0);

    public static KeyPlaces One { get; } = new(1, 1);

    public static KeyPlaces Two { get; } = new(1, 2);

    public static KeyPlaces All { get; } = new(1, -1);
}

/// <summary>A command over keys. It must throw <see cref="CommandException"/> before its first change, or not at all.</summary>
/// <param name="Arity">As Redis counts: with the name, and negative for a least number.</param>
internal sealed record Command(string Name, int Arity, Access Access, KeyPlaces Keys, Func<Call, ValueTask<Reply>> RunAsync)
{
    public static FrozenDictionary<string, Command> ByName { get; } =
        new[]
        {
            StringCommands.All, KeyCommands.All, ExpiryCommands.All, HashCommands.All, ListCommands.All, SetCommands.All,
            SortedSetCommands.All,
        }
        .SelectMany(family => family).ToFrozenDictionary(command => command.Name);

    /// <summary>True for arguments with which a writing command needs only <see cref="Access.Overwrite"/>.</summary>
    public Func<byte[][], bool>? Overwrites { get; init; }

    public static bool Fits(int arity, int count) => arity < 0 ? count >= -arity : count == arity;

    /// <summary>A command that needs only the rows of its keys.</summary>
    public static Command Simple(string name, int arity, Access access, KeyPlaces keys, Func<Call, Reply> run) =>
        new(name, arity, access, keys, call => new(run(call)));

    /// <summary>A command that reads members of the key in its first argument.</summary>
    public static Command Read(string name, int arity, Func<Call, ValueTask<Reply>> run) =>
        new(name, arity, Access.ReadMembers, KeyPlaces.One, run);

    /// <summary>A command that reads and changes them.</summary>
    public static Command Write(string name, int arity, Func<Call, ValueTask<Reply>> run) =>
        new(name, arity, Access.Write, KeyPlaces.One, run);
}

/// <summary>A command with its arguments. The first argument is its name.</summary>
/// <param name="longestValue">The limit for a string that grows.</param>
internal sealed class Call(Command command, byte[][] arguments, int db, int longestValue)
{
    public string Name => command.Name;

    public int Db => db;

    public int Count => arguments.Length;

    public Access Access { get; } = command.Overwrites?.Invoke(arguments) == true ? Access.Overwrite : command.Access;

    public long Bytes => arguments.Sum(argument => (long)argument.Length);

    /// <summary>That of the running attempt.</summary>
    public Keyspace Space { get; private set; } = null!;

    public IEnumerable<KeyName> Keys
    {
        get
        {
            (int first, int last, int step) = command.Keys;
            for (int i = first; i <= (last < 0 ? Count + last : last); i += step)
            {
                yield return new KeyName(db, arguments[i]);
            }
        }
    }

    public byte[] this[int index] => arguments[index];

    public ValueTask<Reply> RunAsync(Keyspace space)
    {
        Space = space;
        return command.RunAsync(this);
    }

    public IEnumerable<byte[]> From(int index) => arguments.Skip(index);

    public string Word(int index) => Cache.Bytes.Word(arguments[index]);

    public long Integer(int index) => Numbers.Integer(arguments[index]);

    /// <summary>The key that an argument names, of whatever type.</summary>
    public Entry Any(int index = 1) => Space[new KeyName(db, arguments[index])];

    /// <summary>The same, if it is missing or has the type.</summary>
    public Entry Of(string type, int index = 1) => Any(index) is var entry && (!entry.Exists || entry.Type == type)
        ? entry
        : throw new CommandException("WRONGTYPE Operation against a key holding the wrong kind of value");

    public void RequireLength(long length)
    {
        if (length > longestValue)
        {
            throw new CommandException("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
    }
}
