using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE TABLE: its columns, constraints and sequences as rows of system spaces.</summary>
internal sealed class CreateTable
{
    public const int MostColumns = 1600;

    private readonly DdlContext context;
    private readonly CreateTableStatement statement;
    private readonly string name;
    private readonly List<ColumnDef> columns = [];
    private readonly List<string> taken = [];
    private readonly List<CheckDef> checks = [];
    private readonly List<(string? Name, IReadOnlyList<IndexPart> Parts, KeyClauses? Clauses)> uniques = [];
    private readonly List<(SequenceDef Sequence, int Ordinal)> sequences = [];
    private readonly List<(int Ordinal, DefaultConstraint Default)> defaults = [];
    private readonly List<TableForeignKey> foreignKeys = [];

    /// <summary>They need hidden fields, so they are added to the finished table.</summary>
    private readonly List<TableUnique> imagedKeys = [];

    private IReadOnlyList<IndexPart>? key;
    private string? keyName;
    private KeyClauses? keyClauses;

    /// <summary>Tier of its rows; null for a global table.</summary>
    private TableTier? tier;

    private CreateTable(DdlContext context, CreateTableStatement statement, string name)
    {
        this.context = context;
        this.statement = statement;
        this.name = name;
    }

    /// <summary>Makes the table; false when it is there and IF NOT EXISTS was said.</summary>
    public static bool Run(DdlContext context, CreateTableStatement statement)
    {
        string name = DdlContext.NewName(statement.Name);
        context.SchemaForNew(statement.Name, CatalogKind.Table, statement.IsTemporary);
        context.LockCatalog();
        if (context.IsTaken(name))
        {
            if (!statement.IfNotExists)
            {
                context.CheckFree(name);
            }

            context.Notice(SqlStates.DuplicateTable, $"relation \"{name}\" already exists, skipping");
            return false;
        }

        uint id = context.NewSpaceId();
        statement = statement with { IsTemporary = statement.IsTemporary || context.Schema.IsTemporary };
        statement = statement.PartitionOf is { } partitionOf ? PartitionDdl.Expand(context, statement, partitionOf) : statement;

        // the new table may hide one of its name further down the path
        LikeClause[] likes = [.. statement.Likes.Select(like => context.Find(like.Source) is { } source ? like with { Source = new ObjectName([source.Schema, source.Name]) } : like)];
        var creation = new CreateTable(context, statement.PartitionOf is null ? TableLike.Expand(context, statement) : statement, name);
        creation.Run(id);
        foreach (LikeClause like in likes)
        {
            TableLike.Finish(context, name, like);
        }

        PartitionDdl.Created(context, id, statement);
        creation.Place(id);
        context.Audit(CatalogKind.Table, "create", "created", name);
        return true;
    }

    /// <summary>Turns CREATE TABLE AS into the statement that creates the empty table.</summary>
    public static CreateTableStatement WithColumnsOf(CreateTableStatement create, IReadOnlyList<ResultColumn> results)
    {
        if (create.Columns.Count > results.Count)
        {
            throw new DbException(
                SqlStates.SyntaxError, "too many column names were specified", position: create.Columns[results.Count].Position);
        }

        IEnumerable<ColumnDefinition> definitions = results.Select((result, i) => new ColumnDefinition(
            i < create.Columns.Count ? create.Columns[i].Name : result.Name, ColumnTypes.Written(result.Type, result.TypeModifier), [])
        {
            Collation = Collations.Kept(result)?.Name,
        });
        return create with { AsQuery = null, AsExecute = null, Columns = [.. definitions] };
    }

    private void Run(uint id)
    {
        Check();
        foreach (ColumnDefinition definition in statement.Columns)
        {
            AddColumn(definition);
        }

        foreach (ColumnDefinition definition in statement.Columns)
        {
            AddColumnConstraints(definition);
        }

        statement.Constraints.ToList().ForEach(AddConstraint);
        if (key is null)
        {
            AddRowId();
        }

        foreach (IndexPart part in key!)
        {
            columns[part.Ordinal] = columns[part.Ordinal] with { IsNullable = false };
        }

        Write(id);
        foreach (TableForeignKey foreign in foreignKeys.OrderBy(foreign => foreign.Position))
        {
            ForeignKeyDdl.Add(context, id, foreign, isNew: true);
        }
    }

    private void Check()
    {
        if (statement.Engine is { } engine and not ("memtx" or "vinyl"))
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"storage engine \"{engine}\" is not supported", hint: "all tables are kept in memory: specify USING MEMTX");
        }

        context.CheckTableName(name);
        TypeDdl.CheckRelationName(context.Catalog, context.Schema.Oid, name);
        StorageParameters.CheckTable(statement.Storage);
        if (statement.OnCommit is not null && !statement.IsTemporary)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, "ON COMMIT can only be used on temporary tables");
        }

        if (statement.OnCommit == "delete rows")
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.RowsDeletedAtCommit);
        }

        if (statement.Columns.Count > MostColumns)
        {
            throw new DbException(SqlStates.TooManyColumns, $"tables can have at most {MostColumns} columns");
        }

        if (statement.Distribution is { IsGlobal: true } && statement.IsUnlogged)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "global tables cannot be UNLOGGED");
        }

        tier = statement.Distribution is { IsGlobal: true } ? null : ChosenTier();
    }

    /// <summary>The tier that was named, or the default one; what nobody could have chosen for its rows is at home.</summary>
    private TableTier ChosenTier()
    {
        string? named = statement.Distribution?.Tier;
        if (named is null ? statement.IsUnlogged || statement.IsTemporary : named == context.HomeTier && statement.PartitionOf is not null)
        {
            return context.Tiers.First(one => one.Name == context.HomeTier);
        }

        TableTier chosen = context.Tiers.FirstOrDefault(one => named is null ? one.IsDefault : one.Name == named)
            ?? throw new DbException(SqlStates.UndefinedObject, $"specified tier '{named}' doesn't exist", hint: $"the cluster's tiers are {string.Join(", ", context.Tiers.Select(one => one.Name))}");
        return chosen switch
        {
            { BucketCount: 0 } => throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"specified tier '{chosen.Name}' has bucket_count=0 and cannot store sharded data",
                hint: "specify another tier with DISTRIBUTED BY (...) IN TIER, or make the table DISTRIBUTED GLOBALLY"),
            { HasInstances: false } => throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, $"specified tier '{chosen.Name}' doesn't contain at least one instance", hint: $"start an instance with --tier {chosen.Name} first, or specify another tier with DISTRIBUTED BY (...) IN TIER"),
            _ => chosen,
        };
    }

    private void AddColumn(ColumnDefinition definition)
    {
        if (columns.Exists(column => column.Name == definition.Name))
        {
            throw new DbException(SqlStates.DuplicateColumn, $"column \"{definition.Name}\" specified more than once", position: definition.Position);
        }

        ColumnDef column = Column(context, definition, columns.Count);
        if (IsSerial(definition.Type!))
        {
            column = WithSequence(column, SequenceOptions.None) with { IsNullable = false };
        }

        columns.Add(column);
    }

    /// <summary>The bare column of a definition.</summary>
    public static ColumnDef Column(DdlContext context, ColumnDefinition definition, int ordinal)
    {
        TypeName written = definition.Type ?? throw new DbException(SqlStates.InvalidTableDefinition, $"column \"{definition.Name}\" has no type");
        (SqlType type, int modifier) = ColumnTypes.Of(context, written);
        if (type.Category == 'P' || type == SqlType.Unknown)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, $"column \"{definition.Name}\" has pseudo-type {type.Name}", position: definition.Position);
        }

        _ = ColumnCodec.For(type);
        ColumnRules.Check(context, definition, type);
        bool isUnsigned = written.Name.Name == "unsigned" && written.ArrayDimensions == 0;
        return new ColumnDef(definition.Name, type)
        {
            Ordinal = ordinal,
            TypeModifier = modifier,
            Dimensions = Math.Max(written.ArrayDimensions, 1),
            Collation = CollationDdl.OfColumn(context, definition.Collation, type, definition.Position),
            FieldType = isUnsigned ? FieldType.Unsigned : ColumnCodec.FormatType(DomainType.BaseOf(type)),
        }.WithDeclaredType(type);
    }

    public static bool IsSerial(TypeName type) => type.Name.Name is "serial" or "bigserial" or "smallserial" or "serial4" or "serial8" or "serial2";

    private ColumnDef WithSequence(ColumnDef column, SequenceOptions options)
    {
        string sequenceName = context.FreeName(options.Name ?? $"{name}_{column.Name}_seq", taken, name);
        SequenceDef sequence = SequenceDdl.Make(SequenceDdl.NextId(context), sequenceName, context.User.Id, options);
        sequences.Add((sequence, column.Ordinal));
        return column with { DefaultText = SequenceDefaults.NextValueText(sequenceName, context.Schema.Name) };
    }

    private void AddColumnConstraints(ColumnDefinition definition)
    {
        int ordinal = columns.FindIndex(column => column.Name == definition.Name);
        foreach (ColumnConstraint constraint in definition.Constraints)
        {
            switch (constraint)
            {
                case NotNullConstraint notNull:
                    columns[ordinal] = columns[ordinal] with { IsNullable = !notNull.IsNotNull && !IsSerial(definition.Type!) };
                    break;
                case DefaultConstraint value:
                    columns[ordinal] = columns[ordinal] with { DefaultText = context.Keep(value.Text) };
                    defaults.Add((ordinal, value));
                    break;
                case GeneratedConstraint generated:
                    columns[ordinal] = columns[ordinal] with { GeneratedText = context.Keep(generated.Text) };
                    break;
                case IdentityConstraint identity:
                    columns[ordinal] = WithSequence(columns[ordinal], identity.Options) with
                    {
                        IsNullable = false,
                        Identity = identity.IsAlways ? IdentityKind.Always : IdentityKind.ByDefault,
                    };
                    break;
                case PrimaryKeyConstraint primary:
                    SetKey([new IndexPart(ordinal, primary.IsDescending)], constraint.Name, primary.Clauses, constraint.Position);
                    break;
                case UniqueConstraint unique:
                    IndexItem item = new(definition.Name, null, false, NullsOrder.Default);
                    AddConstraint(new TableUnique([item], unique.Clauses) { Name = constraint.Name });
                    break;
                case CheckConstraint check:
                    AddCheck(constraint.Name, check.Condition, check.Text, definition.Name);
                    break;
                default:
                    foreignKeys.Add(ForeignKeyDdl.OfColumn(definition.Name, (ReferencesConstraint)constraint));
                    break;
            }
        }
    }

    private void AddConstraint(TableConstraint constraint)
    {
        switch (constraint)
        {
            case TablePrimaryKey primary:
                SetKey(KeyParts(primary.Columns), constraint.Name, primary.Clauses, constraint.Position);
                break;
            case TableUnique unique when IndexDefinitions.NeedsImages(unique.Columns, columns):
                imagedKeys.Add(unique);
                break;
            case TableUnique unique:
                uniques.Add((constraint.Name, Parts(unique.Columns, columns), unique.Clauses));
                break;
            case TableCheck check:
                AddCheck(constraint.Name, check.Condition, check.Text, null);
                break;
            case TableExclusion:
                // Its expressions are bound against the finished table, so Write adds it.
                break;
            default:
                foreignKeys.Add((TableForeignKey)constraint);
                break;
        }
    }

    /// <summary>
    /// The primary key as it was written. Picodata's scripts may have <c>bucket_id</c> in front, so that rows of a bucket stand together. Here it is computed from the distribution key and stored nowhere: that
    /// key takes its place, and all rows that a key with <c>bucket_id</c> would let in are let in.
    /// </summary>
    private IReadOnlyList<IndexPart> KeyParts(IReadOnlyList<IndexItem> items)
    {
        if (tier is null || items.Count < 2 || items[0].Column != BucketFunction.Column || columns.Exists(column => column.Name == BucketFunction.Column))
        {
            return Parts(items, columns);
        }

        IReadOnlyList<IndexPart> named = Parts([.. items.Skip(1)], columns);
        IEnumerable<int> distribution = statement.Distribution?.Columns.Select(key => columns.FindIndex(column => column.Name == key.Name)).Where(ordinal => ordinal >= 0) ?? [];
        IndexPart[] parts = [.. distribution.Where(ordinal => named.All(part => part.Ordinal != ordinal)).Select(ordinal => new IndexPart(ordinal, items[0].IsDescending)), .. named];
        context.Notice(SqlStates.SuccessfulCompletion, $"bucket_id is computed from the row and not stored: the primary key is ({string.Join(", ", parts.Select(part => columns[part.Ordinal].Name))})");
        return parts;
    }

    private void SetKey(IReadOnlyList<IndexPart> parts, string? constraintName, KeyClauses? clauses, int position)
    {
        if (key is not null)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, $"multiple primary keys for table \"{name}\" are not allowed", position: position);
        }

        key = parts;
        keyName = constraintName;
        keyClauses = clauses;
    }

    private void AddCheck(string? constraintName, Expr condition, string text, string? column)
    {
        string stem = GeneratedNames.OfCheck(context, name, condition, column);
        string free = constraintName ?? GeneratedNames.Fit(context, name, stem);
        for (int i = 1; checks.Exists(check => check.Name == free); i++)
        {
            free = constraintName is null ? GeneratedNames.Fit(context, name, $"{stem}{i}")
                : throw new DbException(SqlStates.DuplicateObject, $"check constraint \"{constraintName}\" already exists");
        }

        checks.Add(new CheckDef(free, context.Keep(text)));
    }

    /// <summary>The ordinal of the column that a part of a key names; 42703, and 42601 for an expression.</summary>
    public static int KeyColumn(IndexItem item, IReadOnlyList<ColumnDef> columns)
    {
        if (item.Column is null)
        {
            throw new DbException(SqlStates.SyntaxError, "a constraint cannot have an expression as its key", hint: "use CREATE UNIQUE INDEX", position: item.Position);
        }

        int ordinal = columns.ToList().FindIndex(column => column.Name == item.Column && !column.IsKeyField && !(column.IsHidden && column.Name.Contains("dropped")));
        return ordinal >= 0 ? ordinal : throw new DbException(
            SqlStates.UndefinedColumn, $"column \"{item.Column}\" named in key does not exist",
            hint: item.Column == BucketFunction.Column ? "bucket_id is computed from the distribution key and is not stored: omit it, or list that key's columns" : null, position: item.Position);
    }

    /// <summary>Index parts by names of columns; 42703, 42701, 0A000.</summary>
    public static IReadOnlyList<IndexPart> Parts(IReadOnlyList<IndexItem> items, IReadOnlyList<ColumnDef> columns)
    {
        var parts = new List<IndexPart>(items.Count);
        foreach (IndexItem item in items)
        {
            int ordinal = KeyColumn(item, columns);
            if (parts.Exists(part => part.Ordinal == ordinal))
            {
                throw new DbException(SqlStates.DuplicateColumn, $"column \"{item.Column}\" appears twice in the key", position: item.Position);
            }

            SpaceRows.PartType(columns[ordinal]);
            parts.Add(new IndexPart(ordinal, item.IsDescending));
        }

        return parts;
    }

    /// <summary>The column <see cref="ColumnDef.RowIdName"/>, without its sequence.</summary>
    public static ColumnDef RowId(int ordinal) => new(ColumnDef.RowIdName, SqlType.Int8) { Ordinal = ordinal, FieldType = FieldType.Unsigned, IsHidden = true, IsNullable = false };

    private void AddRowId()
    {
        ColumnDef column = RowId(columns.Count);
        columns.Add(WithSequence(column, SequenceOptions.None));
        key = [new IndexPart(column.Ordinal, false)];
    }

    private void Write(uint id)
    {
        bool isUnlogged = statement.IsUnlogged || statement.IsTemporary;
        bool hasKey = columns[key![0].Ordinal].Name != ColumnDef.RowIdName;
        Distribution distribution = DistributionOf();
        if (tier is not null && statement.Distribution?.Tier is null && !IsPlaced && HasUniqueKeyWithout(distribution.Columns))
        {
            // The keys are written by the rules of their tier, so this cannot wait for CheckTier.
            (tier, distribution) = (context.Tiers.First(one => one.Name == context.HomeTier), distribution with { Tier = context.HomeTier });
        }

        key = hasKey || isUnlogged ? key : RowIdKey.Parts(context, columns, key[0].Ordinal, distribution.Columns);
        MemberVersions.RequireTypes(context.Transaction, columns);
        context.Writer.Insert(SystemSpaces.Space, SpaceRows.Space(id, context.PutName(CatalogOids.Table(id), name), isUnlogged, columns));
        string indexName = context.FreeName(hasKey ? keyName ?? $"{name}_pkey" : $"{name}_{ColumnDef.RowIdName}_idx", taken, name);
        context.PutPicoTable(id, name, distribution, columns, context.User.Id, isUnlogged);
        context.PutIndex(id, 0, indexName, true, key, columns);
        uint next = 1;
        var constraints = new List<uint>();
        var indexes = TableExtras.None.Indexes.Add(0, IndexDdl.OptionsOf(context, columns, keyClauses, canDefer: false));
        foreach ((string? constraintName, IReadOnlyList<IndexPart> parts, KeyClauses? clauses) in uniques)
        {
            string unique = context.FreeName(constraintName ?? $"{IndexDdl.NameOf(name, columns, parts, clauses)}_key", taken, name);
            IndexOptions options = IndexDdl.OptionsOf(context, columns, clauses, canDefer: tier is null || tier.Name == context.HomeTier || IsPlaced);
            constraints.Add(next);
            indexes = indexes.Add(next, options);
            context.PutIndex(
                id, next++, unique, options.Deferral == Deferral.None, CollationDdl.Ordered(context.Catalog, parts, columns), columns,
                clauses is { NullsAreEqual: true });
        }

        foreach ((SequenceDef sequence, int ordinal) in sequences)
        {
            SequenceDdl.Write(context, sequence, id, ordinal);
        }

        context.PutExtras(id, new TableExtras { PrimaryKeyName = hasKey ? indexName : null, Checks = checks, UniqueConstraints = constraints, Indexes = indexes, IsEmptiedAtCommit = statement.OnCommit == "delete rows" });
        Validate();
        foreach (TableUnique unique in imagedKeys)
        {
            context.Reload();
            IndexDdl.AddConstraint(context, context.Catalog.FindTableBySpace(id)!, unique);
        }

        ExclusionDdl.AddToNew(context, id, statement);
        if (tier is not null && tier.Name != context.HomeTier)
        {
            CheckTier(distribution, isUnlogged);
        }
    }

    private bool HasUniqueKeyWithout(IEnumerable<int> ordinals) =>
        uniques.Select(unique => unique.Parts).Concat(columns[key![0].Ordinal].Name == ColumnDef.RowIdName ? [] : [key])
            .Select(parts => parts.Select(part => columns[part.Ordinal].Name))
            .Concat(imagedKeys.Select(unique => unique.Columns.Select(item => columns[KeyColumn(item, columns)].Name)))
            .Concat(statement.Likes.SelectMany(like => TableLike.UniqueKeys(context, like)))
            .Any(names => ordinals.Select(ordinal => columns[ordinal].Name).Except(names).Any());

    /// <summary>A placement overrides the tier.</summary>
    private bool IsPlaced => context.Catalog.Namespaces.ReplicasetOf(context.Schema) is not null;

    /// <summary>
    /// Sends the rows of a table that is placed, or in another tier, there from the beginning.
    /// This comes last, because the other steps expect the table at the home.
    /// </summary>
    private void Place(uint id)
    {
        if (tier is null || (tier.Name == context.HomeTier && !IsPlaced))
        {
            return;
        }

        context.Reload();
        if (context.Catalog.FindTableBySpace(id)!.Spread is { } spread && context.Shards?.TryPlace(context.Transaction, spread) == false)
        {
            throw new UnclaimedPlaceException(spread);
        }
    }

    private void CheckTier(Distribution distribution, bool isUnlogged)
    {
        context.Reload();
        var table = (TableDef)context.Catalog.RelationIn(context.Schema.Oid, name)!;
        if (table.Spread is not null)
        {
            return;
        }

        if (statement.Distribution?.Tier is not null && !IsPlaced)
        {
            throw DdlContext.CannotBeIn(table, distribution.Columns);
        }

        // nobody asked for that tier, and its rows have to stay together
        context.PutPicoTable(table.SpaceId, name, distribution with { Tier = context.HomeTier }, columns, context.User.Id, isUnlogged);
    }

    private Distribution DistributionOf()
    {
        if (statement.Distribution is not { } written)
        {
            return new Distribution(DistributionKind.ShardedByColumns, [.. key!.Select(part => part.Ordinal)], tier!.Name);
        }

        if (written.IsGlobal)
        {
            return Distribution.Global;
        }

        var ordinals = new List<int>();
        foreach (Identifier column in written.Columns)
        {
            int ordinal = columns.FindIndex(candidate => candidate.Name == column.Name);
            if (ordinal < 0)
            {
                throw new DbException(SqlStates.UndefinedColumn, $"sharding key column {column.Name} not found", position: column.Position);
            }

            if (columns[ordinal].Type.IsArray)
            {
                throw new DbException(SqlStates.InvalidTableDefinition, $"Sharding key column {column.Name} is not of scalar type.", position: column.Position);
            }

            ordinals.Add(ordinal);
        }

        return new Distribution(DistributionKind.ShardedByColumns, ordinals, tier!.Name);
    }

    /// <summary>Binds defaults and checks against the table as it now is.</summary>
    private void Validate()
    {
        if (checks.Count == 0 && defaults.Count == 0 && columns.TrueForAll(column => column.GeneratedText is null))
        {
            return;
        }

        context.Reload();
        var table = (TableDef)context.Catalog.RelationIn(context.Schema.Oid, name)!;
        foreach ((int ordinal, DefaultConstraint value) in defaults)
        {
            ColumnRules.CheckDefault(context, columns[ordinal], value.Value);
        }

        context.Binder().BindGenerated(table, Binder.TableSource(table).Range);
        foreach (CheckDef check in checks)
        {
            context.BinderOfTexts().BindTableExpression(SqlParser.ParseExpression(check.Text), Binder.TableSource(table).Range, SqlType.Bool);
        }
    }
}
