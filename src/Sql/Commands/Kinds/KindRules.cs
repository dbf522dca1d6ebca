using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>The catalog that a restore writes to, with the translations of oids, owners and bodies.</summary>
internal sealed record RestoreOutput(DdlContext Context, Relocation Places, RestoredRights Rights, RestoreReport Report)
{
    public BodyNames Bodies { get; } = new(Places, Report);
}

/// <summary>The order in which objects are written. The catalog is reloaded after each stage.</summary>
internal enum RestoreStage { Databases, Schemas, Definitions, Tables, Views }

/// <summary>
/// The part of a <see cref="CatalogKind"/> that needs the commands: its objects and their dependencies, their owners, and how they are
/// dropped and restored. Kinds that share a class of definition, as functions and aggregates do, share their rules.
/// </summary>
internal abstract class KindRules
{
    /// <summary>In the order of a listing.</summary>
    public static IReadOnlyList<KindRules> All { get; } =
    [
        new DatabaseKindRules(), new SchemaKindRules(), new TypeKindRules(), new TableKindRules(), new SequenceKindRules(),
        new ViewKindRules(), new FunctionKindRules(), new ProcedureKindRules(),
    ];

    /// <summary>The kinds that live in schemas, in the order in which DROP SCHEMA takes them.</summary>
    public static IEnumerable<ISchemaMembers> SchemaMembers =>
        All.OrderBy(rules => rules.DropRank).Select(rules => rules.Members).OfType<ISchemaMembers>().Distinct();

    public virtual RestoreStage Stage => RestoreStage.Definitions;

    /// <summary>False when the restore of an object is no audit event, although its kind has such events.</summary>
    public virtual bool IsAudited => true;

    /// <summary>How DROP SCHEMA finds and drops the objects. Null for a kind that does not live in schemas.</summary>
    protected abstract ISchemaMembers? Members { get; }

    /// <summary>Kinds that others are built on have a higher rank, and are dropped later.</summary>
    protected virtual int DropRank => 0;

    /// <summary>The objects that keep a user from being dropped, each with the plural of its kind.</summary>
    public static IEnumerable<(string Kinds, string Name)> AllOwnedBy(CatalogSnapshot catalog, uint user) =>
        All.OrderBy(rules => rules.DropRank).SelectMany(rules => rules.OwnedBy(catalog, user));

    /// <summary>0A000 for an object without an entry.</summary>
    public static KindRules Of(CatalogObject one) => All.FirstOrDefault(entry => entry.Takes(one.Definition))
        ?? throw new DbException(SqlStates.FeatureNotSupported, $"{one} cannot be restored into a running cluster");

    /// <summary>Adds the objects of all databases to a listing, with their parts and what each depends on.</summary>
    public abstract void List(CatalogSnapshot catalog, CatalogListing listing);

    /// <summary>An oid that the cluster does not use, as CREATE would choose it.</summary>
    public abstract uint NextOid(DdlContext context, CatalogObject one);

    /// <summary>The oid of an existing object of the schema that can stand for the past one; null when there is none.</summary>
    public virtual uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        null;

    /// <summary>Writes the rows of a past object as they were, except for their oids, owners and names.</summary>
    public abstract void Restore(RestoreOutput target, RestoredObject one);

    protected abstract IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user);

    protected abstract bool Takes(object? definition);
}

/// <summary>An entry for the definitions of class <typeparamref name="T"/>.</summary>
internal abstract class KindRules<T> : KindRules
{
    protected static T DefinitionOf(CatalogObject one) => (T)one.Definition!;

    protected sealed override bool Takes(object? definition) => definition is T;
}
