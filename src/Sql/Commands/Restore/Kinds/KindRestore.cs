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
/// How the objects of one class of definition are restored into a running cluster. Kinds that share the class, as functions and
/// procedures do, share the entry. A row is written as it was, except for its oids, owners and names.
/// </summary>
internal abstract class KindRestore
{
    private static readonly KindRestore[] All =
    [
        new DatabaseRestore(), new SchemaRestore(), new TypeRestore(), new TableRestore(), new SequenceRestore(), new ViewRestore(),
        new FunctionRestore(), new ProcedureRestore(),
    ];

    public virtual RestoreStage Stage => RestoreStage.Definitions;

    /// <summary>False when the restore of an object is no audit event, although its kind has such events.</summary>
    public virtual bool IsAudited => true;

    /// <summary>0A000 for an object without an entry.</summary>
    public static KindRestore Of(CatalogObject one) => Array.Find(All, entry => entry.Takes(one.Definition))
        ?? throw new DbException(SqlStates.FeatureNotSupported, $"{one} cannot be restored into a running cluster");

    /// <summary>An oid that the cluster does not use, as CREATE would choose it.</summary>
    /// <param name="previous">The last oid that this entry gave in this restore. The catalog does not show that object yet.</param>
    public abstract uint NextOid(DdlContext context, CatalogObject one, uint? previous);

    /// <summary>The oid of an existing object of the schema that can stand for the past one; null when there is none.</summary>
    public virtual uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        null;

    public abstract void Write(RestoreOutput target, RestoredObject one);

    protected abstract bool Takes(object? definition);
}

/// <summary>An entry for the definitions of class <typeparamref name="T"/>.</summary>
internal abstract class KindRestore<T> : KindRestore
{
    protected static T DefinitionOf(CatalogObject one) => (T)one.Definition!;

    protected sealed override bool Takes(object? definition) => definition is T;
}
