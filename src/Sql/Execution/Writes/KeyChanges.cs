using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Execution;

/// <summary>What a write did to a foreign key.</summary>
internal enum KeyEvent
{
    /// <summary>A child has got these values.</summary>
    Referred,

    /// <summary>A parent with these values was deleted.</summary>
    Deleted,

    /// <summary>A parent had these values, and has others now.</summary>
    Updated,
}

/// <summary>All values that one kind of write did something to, for one foreign key.</summary>
internal sealed class KeyBatch(ForeignKey key, KeyEvent kind)
{
    private HashSet<Datum[]>? seen;

    public ForeignKey Key => key;

    public KeyEvent Kind => kind;

    /// <summary>In the order of the key's columns, and of the types of the table that was written.</summary>
    public List<Datum[]> Values { get; } = new(1);

    /// <summary>For ON UPDATE CASCADE: what each of <see cref="Values"/> has become.</summary>
    public List<Datum[]>? NewValues { get; private set; }

    /// <summary>An estimate of its memory.</summary>
    public long Bytes { get; private set; }

    /// <summary>The table that was written.</summary>
    public uint Space => kind == KeyEvent.Referred ? key.Space : key.ParentSpace;

    public KeyAction Action => kind switch
    {
        KeyEvent.Deleted => key.OnDelete,
        KeyEvent.Updated => key.OnUpdate,
        _ => KeyAction.NoAction,
    };

    /// <summary>Children are written.</summary>
    public bool Writes => Action is not (KeyAction.NoAction or KeyAction.Restrict);

    /// <summary>Takes values in, those of children each once. Gives the bytes that this took.</summary>
    public long Add(Datum[] values, Datum[]? newValues)
    {
        const int entryBytes = 32;
        if (kind == KeyEvent.Referred && Values.Count > 0 && !(seen ??= new HashSet<Datum[]>(Values, RowEquality.Instance)).Add(values))
        {
            return 0;
        }

        Values.Add(values);
        long bytes = entryBytes + StatementMemory.SizeOf(values);
        if (newValues is not null)
        {
            (NewValues ??= []).Add(newValues);
            bytes += StatementMemory.SizeOf(newValues);
        }

        Bytes += bytes;
        return bytes;
    }
}

/// <summary>What one statement has done to foreign keys. The session checks it, and runs the actions, when the statement's own writes are over.</summary>
/// <param name="isOff">session_replication_role is replica: nothing is noted.</param>
internal sealed class KeyChanges(bool isOff)
{
    public List<KeyBatch> Batches { get; } = [];

    public long Bytes => Batches.Sum(batch => batch.Bytes);

    /// <inheritdoc cref="KeyBatch.Add"/>
    public long Add(ForeignKey key, KeyEvent kind, Datum[] values, Datum[]? newValues)
    {
        if (isOff)
        {
            return 0;
        }

        foreach (KeyBatch known in Batches)
        {
            if (known.Key.Oid == key.Oid && known.Kind == kind)
            {
                return known.Add(values, newValues);
            }
        }

        Batches.Add(new KeyBatch(key, kind));
        return Batches[^1].Add(values, newValues);
    }
}

public sealed partial class ExecutionContext
{
    /// <summary>Null while the execution has done nothing that concerns a foreign key.</summary>
    internal KeyChanges? KeyChanges { get; set; }

    internal void NoteKey(ForeignKey key, KeyEvent kind, Datum[] values, Datum[]? newValues)
    {
        KeyChanges ??= new KeyChanges(isOff: Evaluation.Settings?.Get("session_replication_role") == "replica");
        Memory.Charge(KeyChanges.Add(key, kind, values, newValues));
    }
}
