using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Which schema an object is in, and texts that name objects.
internal sealed partial class DdlContext
{
    /// <summary>The schema in which an object of this name is made, behind the check of the right to make it there; 3F000, 42501.</summary>
    /// <param name="kind">Whose right <c>create</c> on all objects counts in public.</param>
    public SchemaDef SchemaForNew(ObjectName name, AccessClass kind)
    {
        SchemaDef schema = name.Schema is { } written ? Catalog.GetSchema(written, name.Position) : Catalog.Path.Named[0];
        if (schema.IsSystem)
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for schema {schema.Name}", position: name.Position);
        }

        Gate.RequireCreate(kind, name.Name);
        return schema;
    }

    /// <summary>The schema that SET SCHEMA names, behind the check of the right to make objects there; 3F000, 42501, 0A000.</summary>
    public SchemaDef SchemaToMoveTo(string name, AccessClass kind) => Catalog.GetSchema(name);

    /// <summary>The text of an expression or a query of this statement as the catalog keeps it (<see cref="CatalogSnapshot.OfTexts"/>).</summary>
    public string Keep(string text) => TextNames.Translate(text, Catalog, Catalog.OfTexts);

    /// <summary>A binder for texts that are kept in the catalog.</summary>
    public Binder BinderOfTexts() => new(Catalog.OfTexts, Functions.FunctionTable.BuiltIn, Evaluation);

    /// <summary>Before an object gets another schema or name: the kept texts that name it follow.</summary>
    public void FollowName(NameKind kind, uint schemaOid, string name, SchemaDef newSchema, string newName)
    {
        CatalogSnapshot before = Catalog.OfTexts;
        Reword(name, found => found.Kind == kind && found.Name == name && TextNames.Resolve(before, found)?.Oid == schemaOid
            ? new TextName(kind, newSchema.Name, newName)
            : found);
    }

    /// <summary>Exchanges names in all kept texts of the database, and loads the catalog anew.</summary>
    /// <param name="word">A name that the texts which change have in them; empty for any.</param>
    public void Reword(string word, Func<TextName, TextName> change)
    {
        string plain = word.Split('"', '\'')[0];
        foreach (ISchemaMembers members in SchemaMembers.Kinds)
        {
            members.Reword(this, text => text.Contains(plain, StringComparison.OrdinalIgnoreCase) ? TextNames.Exchange(text, change) : text);
            Reload();
        }
    }
}
