using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER, DROP SEQUENCE, and the sequences that columns own.</summary>
internal static partial class SequenceDdl
{
    /// <summary>An id that no sequence has.</summary>
    public static uint NextId(DdlContext context) =>
        context.NewId(IdRange.Sequences, catalog => catalog.AllRelations.OfType<SequenceDef>().Select(sequence => sequence.SequenceId));

    /// <summary>A sequence keeps its type until it is given another, or bounds that only bigint has room for.</summary>
    private static SqlType TypeOf(SequenceOptions options, SequenceDef? old) => options.Type is not null ? Sql.TypeNames.Resolve(options.Type).Type
        : old is not null && SequenceNotes.Fits(old.Type, options.Minimum ?? 0, options.Maximum ?? 0) ? old.Type
        : SqlType.Int8;

    private static void PutType(DdlContext context, SequenceDef sequence, SequenceOptions options, SequenceDef? old)
    {
        SqlType type = TypeOf(options, old);
        new SequenceNotes(type == SequenceNotes.ToldBy(sequence.Minimum, sequence.Maximum) ? null : type, old?.Notes.Comment).Put(context, sequence.SequenceId);
    }

    /// <summary>The bounds. Those that are the limits of a type follow a new type.</summary>
    private static (long Minimum, long Maximum) Bounds(SequenceOptions options, SequenceDef? old, long increment)
    {
        SqlType type = TypeOf(options, old);
        long most = type.IsInteger ? SequenceNotes.Most(type) : throw Invalid("sequence type must be smallint, integer, or bigint");
        long minimum = options.Minimum ?? (options.NoMinimum || old is null ? (increment > 0 ? 1 : ~most) : Follows(~old.Minimum) || Follows(-old.Minimum) ? ~most : old.Minimum);
        long maximum = options.Maximum ?? (options.NoMaximum || old is null ? (increment > 0 ? most : -1) : Follows(old.Maximum) ? most : old.Maximum);
        return maximum > most ? throw Invalid($"MAXVALUE ({maximum}) is out of range for sequence data type {type.DisplayName}")
            : minimum < ~most ? throw Invalid($"MINVALUE ({minimum}) is out of range for sequence data type {type.DisplayName}")
            : (minimum, maximum);

        bool Follows(long bound) => options.Type is not null && bound is short.MaxValue or int.MaxValue or long.MaxValue;
    }

    /// <summary>A sequence by its options; 22023 when they contradict each other.</summary>
    public static SequenceDef Make(uint id, string name, uint owner, SequenceOptions options, SequenceDef? old = null)
    {
        long increment = options.Increment ?? old?.Increment ?? 1;
        if (increment == 0)
        {
            throw Invalid("INCREMENT must not be zero");
        }

        (long minimum, long maximum) = Bounds(options, old, increment);
        if (minimum >= maximum)
        {
            throw Invalid($"MINVALUE ({minimum}) must be less than MAXVALUE ({maximum})");
        }

        long start = options.Start ?? old?.Start ?? (increment > 0 ? minimum : maximum);
        if (start < minimum || start > maximum)
        {
            throw Invalid(start < minimum ? $"START value ({start}) cannot be less than MINVALUE ({minimum})" : $"START value ({start}) cannot be greater than MAXVALUE ({maximum})");
        }

        if (options.Cache is <= 0)
        {
            throw Invalid($"CACHE ({options.Cache}) must be greater than zero");
        }

        return new SequenceDef
        {
            Oid = CatalogOids.Sequence(id),
            Schema = "public",
            Name = name,
            Columns = [],
            Owner = owner,
            SequenceId = id,
            Increment = increment,
            Minimum = minimum,
            Maximum = maximum,
            Start = start,
            Cache = options.Cache ?? old?.Cache ?? 1,
            IsCycle = options.IsCycle ?? old?.IsCycle ?? false,
            IsOwnerUnknown = old?.IsOwnerUnknown ?? false,
        };
    }

    /// <summary>Writes a sequence; with the column that owns it when there is one.</summary>
    public static void Write(DdlContext context, SequenceDef sequence, uint ownerSpace = 0, int ownerOrdinal = -1)
    {
        context.Writer.Put(SystemSpaces.Sequence, RowBuilder.Key(sequence.SequenceId), SequenceRow.Write(sequence, context.PutName(sequence.Oid, sequence.Name)));
        if (!sequence.IsOwnerUnknown)
        {
            string creator = SequenceRow.CreatorKey(sequence.SequenceId);
            context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(creator), new RowBuilder(2).Text(creator).Number(sequence.Owner).Row());
        }

        if (ownerOrdinal >= 0)
        {
            context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(SequenceRow.OwnerKey(sequence.SequenceId)), SequenceRow.WriteOwner(sequence.SequenceId, ownerSpace, ownerOrdinal));
        }
    }

    public static void Create(DdlContext context, CreateSequenceStatement statement)
    {
        string name = DdlContext.NewName(statement.Name);
        context.SchemaForNew(statement.Name, CatalogKind.Sequence, statement.IsTemporary);
        context.LockCatalog();
        if (context.IsTaken(name) && statement.IfNotExists)
        {
            context.Notice(SqlStates.DuplicateTable, $"relation \"{name}\" already exists, skipping");
            return;
        }

        context.CheckFree(name);
        SequenceDef sequence = Make(NextId(context), name, context.User.Id, statement.Options);
        (uint space, int ordinal) = OwnerOf(context, statement.Options);
        Write(context, sequence, space, ordinal);
        PutType(context, sequence, statement.Options, null);
    }

    public static void Alter(DdlContext context, AlterSequenceStatement statement)
    {
        if (Find(context, statement.Name, statement.IfExists) is not { } old)
        {
            return;
        }

        context.Gate.Require(AccessCommand.Alter, old);
        context.LockCatalog();
        context.Schema = context.Catalog.SchemaOf(old);
        Change(context, old, statement.Options);
    }

    /// <summary>Gives a sequence other options. The caller has asked for the right.</summary>
    public static void Change(DdlContext context, SequenceDef old, SequenceOptions options)
    {
        if (options.OwnedBy is not null && context.Catalog.FindRelation(old.OwnerTableOid)?.Columns[old.OwnerColumnNumber - 1] is { Identity: not IdentityKind.None })
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot change ownership of identity sequence");
        }

        if (options.OwnedBy is not null && old.IsRowId)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot change ownership of a sequence of row ids");
        }

        bool mayRepeat = old.MayRepeat(context.Catalog);
        if (!mayRepeat && options is { IsCycle: true } or { Increment: < 0 })
        {
            throw old.MustNotRepeat(context.Catalog);
        }

        SequenceDef sequence = Make(old.SequenceId, old.Name, old.Owner, options, old);
        if (options.Restart < sequence.Minimum || options.Restart > sequence.Maximum)
        {
            throw Invalid($"RESTART value ({options.Restart}) is not between MINVALUE ({sequence.Minimum}) and MAXVALUE ({sequence.Maximum})");
        }

        (uint space, int ordinal) = OwnerOf(context, options);
        Write(context, sequence, space, ordinal);
        PutType(context, sequence, options, old);
        if (options.OwnedBy is { Count: 0 })
        {
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(SequenceRow.OwnerKey(old.SequenceId)));
        }

        long? next = options.IsRestart ? options.Restart ?? sequence.Start : sequence.Increment != old.Increment ? UnusedRestart(context, old) : null;
        if (next is { } value && context.Transaction.SetSequenceValue(old.SequenceId, value, isCalled: false, mayGoBack: mayRepeat))
        {
            context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(RestartKey(old)), new RowBuilder(2).Text(RestartKey(old)).Number(value).Row());
        }
        else if (options.IsRestart)
        {
            throw old.MustNotRepeat(context.Catalog);
        }
    }

    private static string RestartKey(SequenceDef sequence) => CatalogKey.SequenceRestart.With(sequence.SequenceId);

    /// <summary>The value of the last RESTART while it is still to come. The storage keeps the value one step before it, which does not fit another step.</summary>
    private static long? UnusedRestart(DdlContext context, SequenceDef sequence)
    {
        long? restart = Number(SystemSpaces.Schema, RowBuilder.Key(RestartKey(sequence)));
        return restart - sequence.Increment == Number(SystemSpaces.SequenceData, RowBuilder.Key(sequence.SequenceId)) ? restart : null;

        long? Number(uint space, ReadOnlyMemory<byte> key) => context.Transaction.TryGetLatest(space, key.Span, out ReadOnlySpan<byte> row)
            ? new Storage.Files.MsgPackReader(new Types.TupleReader(row).Raw(1)).ReadInt64()
            : null;
    }

    /// <summary>ALTER SEQUENCE ... RENAME, OWNER, SET SCHEMA.</summary>
    public static void Alter(DdlContext context, SequenceDef sequence, IReadOnlyList<AlterAction> actions)
    {
        foreach (AlterAction action in actions)
        {
            switch (action)
            {
                case RenameAction rename:
                    Rename(context, sequence, rename.NewName);
                    break;
                case OwnerAction owner when sequence.OwnerTableOid != 0:
                    throw new DbException(SqlStates.FeatureNotSupported, "cannot change owner of a sequence that fills a column: it always belongs to the table's owner", position: owner.Position);
                case OwnerAction owner:
                    Write(context, Made(sequence, sequence.Name, context.NewOwner(owner, sequence)));
                    break;
                case SetSchemaAction schema:
                    context.Gate.Require(AccessCommand.Rename, sequence);
                    RelationMembers.Move(context, sequence, schema.Schema);
                    break;
            }
        }
    }

    private static void Rename(DdlContext context, SequenceDef sequence, string newName)
    {
        context.Gate.Require(AccessCommand.Rename, sequence);
        context.LockCatalog();
        context.CheckFree(newName);
        context.FollowName(NameKind.Relation, sequence.SchemaOid, sequence.Name, context.Schema, newName);
        Write(context, Made(sequence, newName, sequence.Owner));
    }

    private static SequenceDef Made(SequenceDef sequence, string name, uint owner) => new()
    {
        Oid = sequence.Oid,
        Schema = sequence.Schema,
        Name = name,
        Columns = sequence.Columns,
        Owner = owner,
        SequenceId = sequence.SequenceId,
        Increment = sequence.Increment,
        Minimum = sequence.Minimum,
        Maximum = sequence.Maximum,
        Start = sequence.Start,
        Cache = sequence.Cache,
        IsCycle = sequence.IsCycle,
        IsOwnerUnknown = sequence.IsOwnerUnknown && owner == sequence.Owner,
    };

    /// <summary>The sequence; null when it may be missing; 42P01, 42809, 42501.</summary>
    public static SequenceDef? Find(DdlContext context, ObjectName name, bool ifExists)
    {
        switch (context.Find(name))
        {
            case SequenceDef sequence:
                return sequence;
            case null when ifExists:
                context.Notice(SqlStates.SuccessfulCompletion, $"relation \"{name}\" does not exist, skipping");
                return null;
            case null:
                throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position);
            default:
                throw new DbException(SqlStates.WrongObjectType, $"\"{name.Name}\" is not a sequence", position: name.Position);
        }
    }

    /// <summary>Removes a sequence and what is kept of it.</summary>
    public static void Delete(DdlContext context, SequenceDef sequence)
    {
        // Others may draw until the commit. Their row has to go too, because the next sequence may get the same id.
        // Tarantool accepts the log only if that row goes before the definition.
        SystemWriter.Check(
            context.Transaction.Overwrite(SystemSpaces.SequenceData, new RowBuilder(2).Number(sequence.SequenceId).Number(0).Row().Span));
        context.Writer.Delete(SystemSpaces.SequenceData, RowBuilder.Key(sequence.SequenceId));
        context.Writer.Delete(SystemSpaces.Sequence, RowBuilder.Key(sequence.SequenceId));
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(SequenceRow.OwnerKey(sequence.SequenceId)));
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(SequenceRow.CreatorKey(sequence.SequenceId)));
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(RestartKey(sequence)));
        SequenceNotes.None.Put(context, sequence.SequenceId);
        context.DeleteName(sequence.Oid);
        context.DeletePrivileges("table", sequence.Oid);
    }

    private static (uint Space, int Ordinal) OwnerOf(DdlContext context, SequenceOptions options)
    {
        if (options.OwnedBy is not { Count: > 0 } owner)
        {
            return (0, -1);
        }

        if (owner.Count < 2 || context.Find(new ObjectName([.. owner.SkipLast(1)])) is not TableDef table)
        {
            throw new DbException(SqlStates.UndefinedTable, $"relation \"{string.Join('.', owner.SkipLast(1))}\" does not exist");
        }

        if (table.SchemaOid != context.Schema.Oid)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "sequence must be in same schema as table it is linked to");
        }

        // who writes the table draws from the sequence
        context.Gate.Require(AccessCommand.Alter, table);
        int ordinal = table.FindColumn(owner[^1]);
        return ordinal >= 0 ? (table.SpaceId, ordinal)
            : throw new DbException(SqlStates.UndefinedColumn, $"column \"{owner[^1]}\" of relation \"{table.Name}\" does not exist");
    }

    private static DbException Invalid(string message) => new(SqlStates.InvalidParameterValue, message);
}
