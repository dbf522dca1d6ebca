using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql;

/// <summary>Sequences as one session sees them: <c>currval</c> and <c>lastval</c> know what it has drawn itself.</summary>
internal sealed class SessionSequences(
    SqlEngine engine, SessionTransaction transaction, SessionIdentity identity, EvaluationContext evaluation, RoundDraws? direct)
    : ISequenceAccess
{
    private readonly HashSet<(AccessCommand, uint)> allowed = [];
    private UserCatalog? askedBy;
    private uint askedFor;

    private byte[]? drawn;

    /// <summary>What CACHE has left.</summary>
    private readonly Dictionary<uint, SequenceRange> cached = [];

    /// <summary>What other instances have drawn for the next round. It lapses when the transaction ends.</summary>
    private (List<DrawnValue>? Values, long Stamp) handed;

    /// <summary>MessagePack values: the sequence of <c>lastval</c> or 0, then each sequence and its <c>currval</c>. The same array as long as nothing changes.</summary>
    public byte[] Drawn => drawn ??= WriteDrawn();

    /// <summary>A statement that runs again sets this back. The sequences themselves stay where they are.</summary>
    public CurrentValues Current
    {
        get;
        set => (field, drawn) = (value, null);
    }

    /// <summary>Takes over what another session has drawn.</summary>
    /// <param name="before">Its <see cref="Drawn"/>.</param>
    /// <param name="taken">Later values, in their order.</param>
    public void Resume(byte[] before, IEnumerable<(uint SequenceOid, long Value)> taken)
    {
        var reader = new MsgPackReader(before);
        Current = Current with { Last = reader.ReadUInt32() };
        while (!reader.AtEnd)
        {
            Current = Current.With(reader.ReadUInt32(), reader.ReadInt64());
        }

        NoteDraws(taken, []);
    }

    /// <inheritdoc cref="DirectHandover.NoteDraws"/>
    public void NoteDraws(IEnumerable<(uint SequenceOid, long Value)> taken, IReadOnlyList<DrawnValue> pending)
    {
        handed = (pending.Count == 0 ? null : [.. pending], transaction.FirstStamp);
        foreach ((uint oid, long value) in taken)
        {
            Note(oid, value, engine.State.Catalog.FindRelation(oid) is SequenceDef { IsRowId: true });
        }
    }

    /// <summary>Throws what <c>nextval</c> would throw before it draws.</summary>
    public SequenceDef FindToDraw(uint sequenceOid) => Find(sequenceOid, AccessCommand.NextValue);

    public bool WantsRowCount => direct is { WantsRowCount: true };

    public void ExpectRows(int count) => direct?.ExpectRows(count);

    public long NextValue(uint sequenceOid) => Draw(FindToDraw(sequenceOid));

    public long? NextRowId(uint sequenceOid) => Find(sequenceOid) is { IsRowId: true } sequence ? Draw(sequence) : null;

    private long Draw(SequenceDef sequence)
    {
        uint sequenceOid = sequence.Oid;
        if (direct is not null)
        {
            return Note(sequenceOid, direct.Draw(sequence), sequence.IsRowId);
        }

        SequenceRange? given = TakeHanded(sequence);
        (bool isHanded, SequenceRange left) = (given is not null, given ?? cached.GetValueOrDefault(sequenceOid));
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

        return Note(sequenceOid, range.Next, sequence.IsRowId);
    }

    public long CurrentValue(uint sequenceOid)
    {
        evaluation.RequireHome(when: Current.Of(sequenceOid) is null);
        SequenceDef sequence = Find(sequenceOid, AccessCommand.CurrentValue);
        return Current.Of(sequenceOid)
            ?? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"currval of sequence \"{sequence.Name}\" is not yet defined in this session");
    }

    public long LastValue()
    {
        evaluation.RequireHome(when: Current.Last is null);
        return Current.Last is { } oid && Current.Of(oid) is not null ? CurrentValue(oid)
            : throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "lastval is not yet defined in this session");
    }

    public void SetValue(uint sequenceOid, long value, bool isCalled)
    {
        evaluation.RequireHome();
        SequenceDef sequence = Find(sequenceOid, AccessCommand.SetValue);
        if (value < sequence.Minimum || value > sequence.Maximum)
        {
            throw new DbException(SqlStates.NumericValueOutOfRange, $"setval: value {value} is out of bounds for sequence \"{sequence.Name}\" ({sequence.Minimum}..{sequence.Maximum})");
        }

        CatalogSnapshot catalog = transaction.Catalog.Catalog;
        if (!transaction.Storage!.SetSequenceValue(sequence.SequenceId, value, isCalled, mayGoBack: sequence.MayRepeat(catalog)))
        {
            throw sequence.MustNotRepeat(catalog);
        }

        transaction.NoteSequenceSet(sequence.SequenceId);
        if (isCalled)
        {
            Current = Current.With(sequenceOid, value);
        }
    }

    /// <summary>The session has drawn nothing yet.</summary>
    public void Forget()
    {
        cached.Clear();
        Current = default;
    }

    /// <summary>
    /// With CACHE 1 the handed values count only while nobody has drawn a later one. Their statement has given up its locks since, so
    /// it could otherwise store a lower value after a higher one.
    /// </summary>
    private SequenceRange? TakeHanded(SequenceDef sequence)
    {
        if (handed is not ({ } all, var stamp) || stamp != transaction.FirstStamp
            || all.FindAll(value => value.SequenceOid == sequence.Oid) is not [var next, ..] own)
        {
            return null;
        }

        int at = all.IndexOf(next), count = own.Sum(value => value.Count);
        all[at] = next with { Count = next.Count - 1 };
        all.RemoveAll(value => value.Count == 0);
        var range = new SequenceRange(sequence.SequenceId, next.FirstBy(sequence.Increment), sequence.Increment, count, next.RangeVersion);
        return sequence.Cache > 1 || transaction.Storage!.PeekSequence(sequence.SequenceId).Value == range.Skip(count - 1).Next
            ? range with { Count = 1 }
            : null;
    }

    private byte[] WriteDrawn()
    {
        var writer = new MsgPackWriter(32);
        writer.WriteUInt64(Current.Last ?? 0);
        foreach ((uint oid, long value) in Current.All)
        {
            writer.WriteUInt64(oid);
            writer.WriteInt64(value);
        }

        return writer.ToArray();
    }

    /// <param name="isRowId">PostgreSQL draws nothing for a table without a key, so <c>lastval</c> stays as it is.</param>
    private long Note(uint sequenceOid, long value, bool isRowId)
    {
        Current = Current.With(sequenceOid, value) with { Last = isRowId ? Current.Last : sequenceOid };
        return value;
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
            if (transaction.Storage is { KeepsView: true })
            {
                OutdatedRules.RefuseFormerRights(engine, transaction.Catalog);
            }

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
