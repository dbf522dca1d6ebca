using System.Text;

namespace Picodata.Cache;

/// <summary>A command has failed before it changed anything. The message begins with Redis' code, such as ERR.</summary>
internal sealed class CommandException(string message) : Exception(message)
{
    public static CommandException Syntax => new("ERR syntax error");

    public static CommandException Arity(string command) => new($"ERR wrong number of arguments for '{command}' command");
}

/// <summary>A value of RESP2. It refers to its bytes, and does not copy them.</summary>
/// <param name="Kind">The first byte of its encoding.</param>
/// <param name="Number">An integer's value, or the length of a bulk string or an array, which is -1 for null.</param>
internal sealed record Reply(char Kind, long Number, byte[]? Bytes = null, IReadOnlyList<Reply>? Items = null)
{
    /// <summary>The kind of several replies that follow each other without a head, as for SUBSCRIBE.</summary>
    public const char Sequence = '\0';

    public static Reply Ok { get; } = Status("OK");

    public static Reply Nil { get; } = new('$', -1);

    public static Reply NilArray { get; } = new('*', -1);

    public static Reply Status(string text) => new('+', 0, Encoding.Latin1.GetBytes(text));

    public static Reply Error(string text) => new('-', 0, Encoding.Latin1.GetBytes(text.Replace('\r', ' ').Replace('\n', ' ')));

    public static Reply Of(long number) => new(':', number);

    public static Reply Of(bool truth) => Of(truth ? 1 : 0);

    public static Reply Of(byte[]? bytes) => bytes is null ? Nil : new('$', bytes.Length, bytes);

    public static Reply Of(string text) => Of(Encoding.Latin1.GetBytes(text));

    public static Reply Array(params IReadOnlyList<Reply> items) => new('*', items.Count, Items: items);

    public static Reply Array(IEnumerable<byte[]?> values) => Array([.. values.Select(Of)]);

    public static Reply Several(IEnumerable<Reply> replies) => new(Sequence, 0, Items: [.. replies]);
}
