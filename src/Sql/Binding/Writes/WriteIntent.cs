using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What a statement does with the target of its write.</summary>
/// <param name="Verb">The action as messages name it: <c>insert into</c>, <c>update</c>.</param>
/// <param name="Reads">True if the statement also reads the target's rows.</param>
/// <param name="AskedEvents">
/// Null for a statement. For a caller that only asks what is writable, the events whose INSTEAD OF triggers count.
/// <see cref="TriggerKind.Instead"/> assumes that the view below has such triggers.
/// </param>
internal readonly record struct WriteIntent(string Verb, bool Reads, TriggerKind? AskedEvents = null);
