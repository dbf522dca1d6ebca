using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>What a statement that changes the catalog works with. Lives for one run of the statement.</summary>
internal sealed partial class DdlContext
{
    private readonly Func<CatalogState> reload;
    private readonly Dictionary<Version, bool> knownVersions = [];
    private int writesAtLoad = -1;

    /// <param name="reload">Loads the catalog anew, with what this statement wrote.</param>
    public DdlContext(
        Transaction transaction, CatalogState state, UserEntry user, EvaluationContext evaluation, CatalogWriters writers,
        Func<CatalogState> reload)
    {
        Locks = new StatementLocks(transaction, state, writers);
        Writer = new SystemWriter(transaction)
        {
            RootOf = space => Catalog.PartitionOf(Catalog.FindTableBySpace(space))?.Root.Table.SpaceId,
            Writing = Locks.Written.Note,
        };
        State = state;
        User = user;
        Gate = new AccessGate(state.Users, user);
        Initiator = user.Name;
        Evaluation = evaluation;
        this.reload = reload;
    }

    public Transaction Transaction => Writer.Transaction;

    public SystemWriter Writer { get; }

    public CatalogState State { get; private set; }

    public CatalogSnapshot Catalog => State.Catalog;

    /// <summary>Whose rights count.</summary>
    public UserEntry User { get; }

    /// <summary>Asked before an object is touched.</summary>
    public AccessGate Gate { get; set; }

    /// <summary>Name of who has logged in, for the audit log.</summary>
    public string Initiator { get; init; }

    public EvaluationContext Evaluation { get; }

    /// <summary>All tiers of the cluster.</summary>
    public required IReadOnlyList<TableTier> Tiers { get; init; }

    /// <summary>Tier of the replicaset where this runs: its tables need no places elsewhere.</summary>
    public required string HomeTier { get; init; }

    /// <summary>The way to other replicasets; null where there are none.</summary>
    public IShards? Shards { get; init; }

    public required Action<string, string> Notice { get; init; }

    /// <inheritdoc cref="IStatementRunner.EncloseCalls"/>
    public Action<Execution.ExecutionContext> EncloseCalls { get; init; } = _ => { };

    public StatementLocks Locks { get; }

    /// <summary>Null outside of a session.</summary>
    public ISpreadStatements? Spread { get; init; }

    /// <summary>True when other replicasets may have rows of the table.</summary>
    public bool IsSpread(TableDef table) =>
        Shards is { } shards && (Spread?.IsSpread(shards, table) ?? (table.Spread is not null && shards.IsSpread(table.SpaceId)));

    /// <summary>
    /// As <see cref="NeedRows"/>, for a statement that reads the rows itself, in its view: that must not be older than the lock on the table, else what was committed between them would be missed.
    /// </summary>
    public void ReadRows(TableDef table)
    {
        NeedRows(table);
        if (Transaction.SeesAll(table.SpaceId))
        {
            return;
        }

        throw Transaction.KeepsView
            ? new DbException(SqlStates.SerializationFailure, $"rows of table \"{table.Name}\" were changed since the transaction began to read", hint: "run the transaction again")
            : new LockWaitException(Task.CompletedTask);
    }

    /// <summary>To be called, behind the statement's other checks, before all rows of a table are read or changed: goes on only when they are here, else the statement is run again when they are.</summary>
    /// <param name="dropsRows">All rows are about to go.</param>
    public void NeedRows(TableDef table, bool dropsRows = false)
    {
        if (dropsRows)
        {
            Locks.Emptied.Add(table.SpaceId);
        }
        else
        {
            WaitingTables.RequireRows(table);
        }

        if (IsSpread(table))
        {
            throw new RowsElsewhereException([table.Spread!], dropsRows);
        }
    }

    /// <summary>
    /// As <see cref="NeedRows"/>, for a statement that removes all rows and does not use the table afterwards. It goes on, so that it
    /// is repeated once for all its tables.
    /// </summary>
    public void DropRows(TableDef table)
    {
        Locks.Emptied.Add(table.SpaceId);
        if (IsSpread(table))
        {
            Locks.EmptiedElsewhere.Add(table.Spread!);
        }
    }

    /// <summary>True for a table whose buckets are spread over another tier than the home's.</summary>
    public bool MustLeaveHome(TableDef table) => table is { Spread: not null, Replicaset: null } && table.Tier != HomeTier;

    /// <summary>Refuses a new unique key of a table that has to be in another tier than the home's, unless the replicasets there can check it on their own: 0A000.</summary>
    /// <param name="distributes">Rows are going to be distributed by it.</param>
    public void CheckKey(TableDef table, IReadOnlyList<IndexPart> parts, bool distributes = false)
    {
        bool fits = distributes ? parts.All(part => SpreadTable.CanDistribute(table.Columns[part.Ordinal])) : table.Distribution.Columns.All(column => parts.Any(part => part.Ordinal == column));
        if (MustLeaveHome(table) && !fits)
        {
            throw CannotBeIn(table, distributes ? [.. parts.Select(part => part.Ordinal)] : table.Distribution.Columns);
        }
    }

    /// <summary>A table whose rows have to stay together, in a tier where they cannot.</summary>
    public static DbException CannotBeIn(TableDef table, IReadOnlyList<int> key) => new(
        SqlStates.FeatureNotSupported, $"table \"{table.Name}\" cannot be in tier '{table.Tier}': its replicasets could not check all keys on their own",
        hint: $"the primary key and every unique key must contain the distribution key ({string.Join(", ", key.Select(column => table.Columns[column].Name))}), which must not have type numeric, and the table must not be UNLOGGED");

    /// <summary>For the audit log, when the transaction has committed.</summary>
    public List<AuditEvent> AuditedChanges { get; } = [];

    /// <summary>False while a member of the cluster is too old for the feature (<see cref="MemberVersions"/>).</summary>
    public bool MembersKnow(ClusterFeature feature) => knownVersions.TryGetValue(feature.Since, out bool isKnown)
        ? isKnown
        : knownVersions[feature.Since] = MemberVersions.Know(Transaction, feature);

    public void Reload()
    {
        (State, writesAtLoad) = (Seen(reload()), Transaction.WriteCount);
        Locks.NoteLoaded(State);
    }

    /// <summary>Every statement that changes the catalog ends with this. See <see cref="StatementLocks.LockChanges"/>.</summary>
    public void LockChanges()
    {
        if (Locks.Written.IsEmpty)
        {
            return;
        }

        if (Transaction.WriteCount != writesAtLoad)
        {
            Reload();
        }

        Locks.LockChanges(State);
    }

    public void Audit(string title, AuditSeverity severity, string message, params (string Name, string Value)[] fields) =>
        AuditedChanges.Add(new AuditEvent(title, severity, Initiator, message) { Fields = fields });

    /// <summary>An event about an object with a name, such as <c>create_table</c>. A kind without such events has none.</summary>
    /// <param name="verb">As <c>create</c>.</param>
    /// <param name="done">As <c>created</c>.</param>
    public void Audit(CatalogKind kind, string verb, string done, string name)
    {
        if (kind.AuditName is { } noun)
        {
            Audit($"{verb}_{noun}", AuditSeverity.Medium, $"{done} {noun} `{name}`", ("name", name));
        }
    }

    public void AuditRename(CatalogKind kind, string name, string newName) => Audit(
        "rename_" + kind.AuditName, AuditSeverity.Medium, $"name of {kind.AuditName} `{name}` was changed to `{newName}`",
        ("old_name", name), ("new_name", newName));

    public Binder Binder(BindOptions? options = null) => new(Catalog, FunctionTable.BuiltIn, Evaluation, null, options);

    // ---- names

    /// <summary>The name of an object to be made, without its schema (<see cref="SchemaForNew"/>); 42622.</summary>
    public static string NewName(ObjectName name)
    {
        const int longest = 1024;
        return name.Name.Length <= longest ? name.Name
            : throw new DbException(SqlStates.NameTooLong, $"a name may have at most {longest} characters", position: name.Position);
    }

    /// <summary>The relation, null when there is none. Those of users come before those of the system, which nobody can change.</summary>
    public Relation? Find(ObjectName name)
    {
        Catalog.CheckDatabase(name);
        return Catalog.SchemasFor(name.Schema).Where(schema => !schema.IsSystem).Select(schema => Catalog.RelationIn(schema.Oid, name.Name)).FirstOrDefault(found => found is not null)
            ?? Catalog.FindRelation(name.Schema, name.Name);
    }

    /// <summary>3F000 when a name that was not found is in a schema that does not exist.</summary>
    public void CheckSchemaOf(ObjectName name)
    {
        if (name.Schema is { } schema)
        {
            Catalog.GetSchema(schema, name.Position);
        }
    }

    /// <summary>A table that a user may change; 42P01, 42809, 42501.</summary>
    public TableDef Table(ObjectName name, AccessCommand command)
    {
        switch (Find(name))
        {
            case null:
                CheckSchemaOf(name);
                throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position);
            case TableDef { IsSystem: true } or VirtualTableDef:
                throw AccessGate.DeniedForAll(AccessGate.Word(AccessRules.Find(command, AccessClass.Table)!.Value), name.Name);
            case TableDef table when table.Materialized is null || MaterializedViewDdl.Takes(command):
                Gate.Require(command, table);
                if (command != AccessCommand.Drop)
                {
                    WaitingTables.RequireRows(Catalog.Reached(table));
                }

                return table;
            default:
                throw new DbException(SqlStates.WrongObjectType, $"\"{name.Name}\" is not a table", position: name.Position);
        }
    }

    /// <summary>As <see cref="Table"/>, and keeps other DDL from the table.</summary>
    public TableDef TableToChange(ObjectName name, AccessCommand command)
    {
        TableDef table = Table(name, command);
        LockDefinition(table);
        return table;
    }

    /// <summary>0A000 while a member would take a table of this name for one of the system's.</summary>
    public void CheckTableName(string name)
    {
        if (name.StartsWith('_'))
        {
            MemberVersions.Require(Transaction, ClusterFeature.UnderscoreNames);
        }
    }

    /// <summary>42P07 when the name is taken in <see cref="Schema"/> by a relation or an index.</summary>
    public void CheckFree(string name)
    {
        TypeDdl.CheckRelationName(Catalog, Schema.Oid, name);
        if (IsTaken(name))
        {
            throw new DbException(SqlStates.DuplicateTable, $"relation \"{name}\" already exists");
        }
    }

    public bool IsTaken(string name) =>
        Catalog.HasRelation(Schema.Oid, name) || Catalog.RelationIn(CatalogOids.PgCatalog, Catalog.Namespaces.StoredName(Schema, name)) is TableDef;

    /// <summary>The name, or the name with the first number that makes it free.</summary>
    /// <param name="table">The name of the table that it may be generated from.</param>
    public string FreeName(string name, ICollection<string> alsoTaken, string table)
    {
        string free = GeneratedNames.Fit(this, table, name);
        for (int i = 1; IsTaken(free) || alsoTaken.Contains(free); i++)
        {
            free = GeneratedNames.Fit(this, table, name + i.ToString(System.Globalization.CultureInfo.InvariantCulture));
        }

        alsoTaken.Add(free);
        return free;
    }

    /// <summary>The role that OWNER TO names: the present owner gives, to a role that he has himself, so that nobody gets an owner's rights who could not have made the object; 42501, 42704.</summary>
    public uint NewOwner(OwnerAction action, Relation relation) => NewOwner(action, AccessObject.Of(relation));

    /// <inheritdoc cref="NewOwner(OwnerAction, Relation)"/>
    public uint NewOwner(OwnerAction action, AccessObject target)
    {
        Gate.Require(AccessCommand.ChangeOwner, target);
        return GiveAway(action, target);
    }

    /// <summary>The same where the right to give the object away was asked for. The audit log is told.</summary>
    public uint GiveAway(OwnerAction action, AccessObject target)
    {
        uint owner = NewOwner(action.Owner, action.Position);
        if (owner != target.Owner)
        {
            (string kind, string name) = (target.Class.ToString().ToLowerInvariant(), Role(action.Owner, action.Position).Name);
            Audit(
                "change_owner", AuditSeverity.High, $"owner of {kind} `{target.Name}` was changed to `{name}`",
                ("object_type", kind), ("object", target.Name), ("owner", name));
        }

        return owner;
    }

    /// <summary>The role that is named as the owner of a new object.</summary>
    public uint NewOwner(string name, int position)
    {
        UserEntry owner = Role(name, position);
        if (PredefinedRoles.Has(owner.Id))
        {
            MemberVersions.Require(Transaction, ClusterFeature.PredefinedRoles);
        }

        return User.Id == UserCatalog.Admin || State.Users.IsMember(User.Id, owner.Id) ? owner.Id
            : throw new DbException(SqlStates.InsufficientPrivilege, $"must be member of role \"{owner.Name}\"", position: position);
    }

    /// <summary>A role by its name, CURRENT_USER or SESSION_USER; 42704.</summary>
    public UserEntry Role(string name, int position) =>
        Gate.Users.Get(RoleWords.NameOf(name, User.Name, Evaluation.Session?.SessionUser ?? User.Name), position);

    // ---- ids and locks

    /// <summary>The first of consecutive ids that were never used. A counter in <c>_schema</c> keeps the last one.</summary>
    public uint NewCountedIds(IdKind kind, string counter, int count, uint highest = 0)
    {
        LockCatalog();
        uint first = Locks.Writers.Reserve(kind, count, _ => Math.Max(highest, Transaction.ReadCounter(counter)));
        SystemWriter.Check(Transaction.RaiseCounter(counter, first + (uint)count - 1));
        return first;
    }

    /// <summary>An id that no object of its kind has now.</summary>
    /// <param name="ids">Lists a catalog's ids.</param>
    public uint NewId(IdRange range, Func<CatalogSnapshot, IEnumerable<uint>> ids)
    {
        LockCatalog();
        return Locks.Writers.ReserveIn(range, newest => ids(Catalog).Concat(ids(newest)));
    }

    /// <summary>Keeps restores, changes of databases and the bucket mover out until this transaction ends.</summary>
    public void LockCatalog() => Locks.Share(CatalogPart.Whole);

    /// <summary>Makes all other DDL wait until this transaction ends.</summary>
    public void LockWholeCatalog() => Locks.Exclude(CatalogPart.Whole);

    /// <summary>Call this before work on a table's rows, so that a wait for other DDL does not waste that work.</summary>
    public void LockDefinition(TableDef table)
    {
        LockCatalog();
        Locks.Exclude(CatalogPart.Definition(Catalog.RootOf(table).Oid));
    }

    // ---- rows kept beside the storage's

    public void PutExtras(uint spaceId, TableExtras extras) =>
        Writer.Put(SystemSpaces.Schema, RowBuilder.Key(TableExtras.Key(spaceId)), extras.ToRow(spaceId));

    /// <summary>Writes <c>_space</c> and <c>_pico_table</c> for a table whose columns changed.</summary>
    /// <param name="isUnlogged">Null for no change. Only an empty table may change.</param>
    public void PutTable(TableDef table, string name, IReadOnlyList<ColumnDef> columns, bool? isUnlogged = null)
    {
        MemberVersions.RequireTypes(Transaction, columns);
        Writer.Put(SystemSpaces.Space, RowBuilder.Key(table.SpaceId), SpaceRows.Space(table.SpaceId, PutName(table.Oid, name), isUnlogged ?? table.IsUnlogged, columns));
        PutPicoTable(table.SpaceId, name, table.Distribution, columns, table.Owner, isUnlogged ?? table.IsUnlogged);
    }

    public void PutPicoTable(uint id, string name, Distribution distribution, IReadOnlyList<ColumnDef> columns, uint owner, bool isUnlogged)
    {
        if (!isUnlogged && distribution.Kind != DistributionKind.Global && Shards is { HasSpread: true })
        {
            TemporaryTypes.RefuseNew(columns, Catalog.FindTableBySpace(id));
        }

        Locks.Written.Links.UnionWith(
            columns.Select(column => CatalogListing.OwnerOf(column.DeclaredType)).Where(oid => oid != 0).Select(CatalogPart.Definition));
        Writer.Put(State.SystemSpace(PicoSystemTables.Table), RowBuilder.Key(id), PicoRows.Table(id, StoredNames.Choose(Catalog, SchemaOf(CatalogOids.Table(id)), name, CatalogOids.Table(id)), distribution, columns, owner, isUnlogged));
    }

    /// <summary>Writes an index into <c>_index</c> and <c>_pico_index</c>.</summary>
    public void PutIndex(uint spaceId, uint id, string name, bool isUnique, IReadOnlyList<IndexPart> parts, IReadOnlyList<ColumnDef> columns, bool nullsAreEqual = false, bool isPartial = false)
    {
        // an index that an earlier version made may still be altered
        if ((id >= IndexParts.MaxIndexes || parts.Count > IndexParts.MaxParts) && !Writer.Lock(SystemSpaces.Index, RowBuilder.Key(spaceId, id)))
        {
            throw new DbException(
                SqlStates.ProgramLimitExceeded,
                $"cannot create index \"{name}\": a table has at most {IndexParts.MaxIndexes} indexes of at most {IndexParts.MaxParts} columns");
        }

        Writer.Put(SystemSpaces.Index, RowBuilder.Key(spaceId, id), SpaceRows.Index(spaceId, id, name, isUnique, parts, columns, nullsAreEqual, isPartial));
        PutPicoIndex(spaceId, id, name, isUnique, parts, columns);
    }

    /// <summary>Writes an index again, under a name and over columns that may be new.</summary>
    public void PutIndex(TableIndex index, string name, IReadOnlyList<ColumnDef> columns) =>
        PutIndex(index.Storage.SpaceId, index.Storage.Id, name, index.IsUnique, index.Parts, columns, index.Storage.NullsAreEqual, index.IsPartial);

    public void DeleteIndex(uint spaceId, uint id)
    {
        Writer.Delete(SystemSpaces.Index, RowBuilder.Key(spaceId, id));
        Writer.Delete(State.SystemSpace(PicoSystemTables.Index), RowBuilder.Key(spaceId, id));
    }

    /// <summary>Removes all privileges on an object, or on the column with this attribute number.</summary>
    public void DeletePrivileges(string objectType, long objectId, int? column = null)
    {
        foreach (PrivilegeEntry entry in State.Users.Privileges)
        {
            if (entry.ObjectType == objectType && entry.ObjectId == objectId && (column ?? entry.Column) == entry.Column)
            {
                UserRows.Delete(Transaction, entry);
            }
        }
    }
}
