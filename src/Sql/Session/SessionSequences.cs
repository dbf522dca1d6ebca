using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Sequences as one session sees them: <c>currval</c> and <c>lastval</c> know what it has drawn itself.</summary>
internal sealed class SessionSequences(SessionTransaction transaction, SessionIdentity identity) : ISequenceAccess
{
    private readonly HashSet<(AccessCommand, uint)> allowed = [];
    private UserCatalog? askedBy;
    private uint askedFor;

    private readonly Dictionary<uint, long> values = [];
    private uint? last;
    private byte[]? drawn;

    /// <summary>What CACHE has left.</summary>
    private readonly Dictionary<uint, SequenceRange> cached = [];

    /// <summary>What another instance has drawn for the next statement. It lapses when the transaction ends.</summary>
    private (DrawnValue Drawn, long Stamp) handed;

    /// <summary>In a direct statement: the one value that was drawn for it.</summary>
    public long? Given { get; set; }

    /// <summary>MessagePack values: the sequence of <c>lastval</c> or 0, then each sequence and its <c>currval</c>. The same array as long as nothing changes.</summary>
    public byte[] Drawn => drawn ??= WriteDrawn();

    /// <summary>Takes over what another session has drawn.</summary>
    /// <param name="before">Its <see cref="Drawn"/>.</param>
    /// <param name="taken">Later values, in their order.</param>
    public void Resume(byte[] before, IEnumerable<(uint SequenceOid, long Value)> taken)
    {
        var reader = new MsgPackReader(before);
        last = reader.ReadUInt32();
        while (!reader.AtEnd)
        {
            values.Add(reader.ReadUInt32(), reader.ReadInt64());
        }

        NoteDraws(taken, default);
    }

    /// <inheritdoc cref="ISqlSession.NoteDraws"/>
    public void NoteDraws(IEnumerable<(uint SequenceOid, long Value)> taken, DrawnValue pending)
    {
        handed = (pending, transaction.Stamp);
        foreach ((uint oid, long value) in taken)
        {
            Note(oid, value);
        }
    }

    /// <summary>Throws what <c>nextval</c> would throw before it draws.</summary>
    public SequenceDef FindToDraw(uint sequenceOid) => Find(sequenceOid, AccessCommand.NextValue);

    public long NextValue(uint sequenceOid)
    {
        SequenceDef sequence = FindToDraw(sequenceOid);
        if (transaction.IsDirect)
        {
            return Given ?? throw new DbException(SqlStates.FeatureNotSupported, "sequences are available only on the home replicaset");
        }

        bool isHanded = (handed.Drawn.SequenceOid, handed.Stamp) == (sequenceOid, transaction.Stamp);
        SequenceRange left = isHanded
            ? new SequenceRange(sequence.SequenceId, handed.Drawn.Value, sequence.Increment, 1, handed.Drawn.RangeVersion)
            : cached.GetValueOrDefault(sequenceOid);
        handed = isHanded ? default : handed;
        int most = (int)Math.Min(sequence.Cache, SequenceRange.Longest);
        SequenceRange range = transaction.Storage!.NextSequenceValues(sequence.SequenceId, most, left);
        if (range.Count > 1)
        {
            cached[sequenceOid] = range.Skip(1);
        }
        else if (!isHanded)
        {
            cached.Remove(sequenceOid);
        }

        return Note(sequenceOid, range.Next);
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
        transaction.NoteSequenceSet(sequence.SequenceId);
        if (isCalled)
        {
            (values[sequenceOid], drawn) = (value, null);
        }
    }

    /// <summary>The session has drawn nothing yet.</summary>
    public void Forget()
    {
        values.Clear();
        cached.Clear();
        (last, drawn) = (null, null);
    }

    private byte[] WriteDrawn()
    {
        var writer = new MsgPackWriter(32);
        writer.WriteUInt64(last ?? 0);
        foreach ((uint oid, long value) in values)
        {
            writer.WriteUInt64(oid);
            writer.WriteInt64(value);
        }

        return writer.ToArray();
    }

    private long Note(uint sequenceOid, long value)
    {
        (last, drawn) = (sequenceOid, null);
        return values[sequenceOid] = value;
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
