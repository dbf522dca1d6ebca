using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Sequences as one session sees them: <c>currval</c> and <c>lastval</c> know what it has drawn itself.</summary>
internal sealed class SessionSequences(SessionTransaction transaction, SessionIdentity identity) : ISequenceAccess
{
    private readonly HashSet<(AccessCommand, uint)> allowed = [];
    private UserCatalog? askedBy;
    private uint askedFor;

    private readonly Dictionary<uint, long> values = [];
    private uint? last;

    public long NextValue(uint sequenceOid)
    {
        SequenceDef sequence = Find(sequenceOid, AccessCommand.NextValue);
        long value = transaction.Storage!.NextSequenceValue(sequence.SequenceId);
        values[sequenceOid] = value;
        last = sequenceOid;
        return value;
    }

    public long CurrentValue(uint sequenceOid)
    {
        SequenceDef sequence = Find(sequenceOid, AccessCommand.CurrentValue);
        return values.TryGetValue(sequenceOid, out long value) ? value
            : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"currval of sequence \"{sequence.Name}\" is not yet defined in this session");
    }

    public long LastValue() => last is { } oid && values.ContainsKey(oid) ? CurrentValue(oid)
        : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session");

    public void SetValue(uint sequenceOid, long value, bool isCalled)
    {
        SequenceDef sequence = Find(sequenceOid, AccessCommand.SetValue);
        if (value < sequence.Minimum || value > sequence.Maximum)
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, $"setval: value {value} is out of bounds for sequence \"{sequence.Name}\" ({sequence.Minimum}..{sequence.Maximum})");
        }

        transaction.Storage!.SetSequenceValue(sequence.SequenceId, value, isCalled);
        if (isCalled)
        {
            values[sequenceOid] = value;
        }
    }

    /// <summary>The session has drawn nothing yet.</summary>
    public void Forget()
    {
        values.Clear();
        last = null;
    }

    private SequenceDef Find(uint oid, AccessCommand command)
    {
        SequenceDef sequence = Find(oid);
        if (command != AccessCommand.CurrentValue && transaction.IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, $"cannot execute {(command == AccessCommand.NextValue ? "nextval" : "setval")}() in a read-only transaction");
        }

        UserCatalog users = transaction.Users;
        UserEntry actor = identity.Actor;
        if (!ReferenceEquals(users, askedBy) || actor.Id != askedFor)
        {
            allowed.Clear();
            (askedBy, askedFor) = (users, actor.Id);
        }

        // asked for each row of a long INSERT
        if (!allowed.Contains((command, oid)))
        {
            new AccessGate(users, actor).Require(command, sequence);
            allowed.Add((command, oid));
        }

        return sequence;
    }

    private SequenceDef Find(uint oid) => transaction.Catalog.Catalog.FindRelation(oid) switch
    {
        SequenceDef sequence => sequence,
        null => throw new DbException(SqlStates.UndefinedTable, $"relation with OID {oid} does not exist"),
        var other => throw new DbException(SqlStates.WrongObjectType, $"\"{other.Name}\" is not a sequence"),
    };
}
