using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Functions as objects of schemas, and the kept texts of functions and triggers.</summary>
internal sealed class FunctionMembers : ISchemaMembers
{
    /// <summary>Defaults of parameters and conditions of triggers. Bodies are not among them: their names are looked up when they run.</summary>
    public static IEnumerable<StoredText> Texts(DdlContext context)
    {
        foreach (StoredFunction function in context.Catalog.StoredFunctions)
        {
            foreach ((int place, StoredParameter parameter) in function.Parameters.Index().Where(one => one.Item.Default is not null))
            {
                Core.SqlType type = StoredFunction.TypeOf(context.Catalog, parameter.TypeOid);
                yield return new StoredText(
                    $"{function.Kind} {function.Signature(context.Catalog)}", parameter.Default!,
                    binder => binder.BindConstantExpression(SqlParser.ParseExpression(parameter.Default!), PolymorphicTypes.IsPolymorphic(type) ? null : DomainType.BaseOf(type)),
                    changed => PutDefault(context, context.Catalog.StoredRoutines.Find(function.Oid)!, place, changed));
            }
        }

        foreach (TableDef table in context.Catalog.Relations.OfType<TableDef>().Concat(ViewTriggers.Tables(context.Catalog)))
        {
            foreach (StoredTrigger trigger in table.Triggers.Where(trigger => trigger.When is not null))
            {
                yield return new StoredText(
                    TriggerDdl.Describe(context.Catalog, trigger), trigger.When!, binder => binder.BindTriggerCondition(trigger.When!, table),
                    changed => (changed is null ? TriggerDdl.Delete : (Action<DdlContext, StoredTrigger>)TriggerDdl.Put)(context, trigger with { When = changed }));
            }
        }
    }

    public IEnumerable<SchemaMember> In(CatalogSnapshot catalog, uint schemaOid) =>
        catalog.StoredRoutines.Functions.Where(function => function.SchemaOid == schemaOid)
            .Select(one => new SchemaMember(one is StoredNotation ? one.Kind.Name : "function", one.Oid, one.Signature(catalog)));

    public void Drop(DdlContext context, SchemaMember member) => FunctionChanges.Drop(context, context.Catalog.StoredRoutines.Find(member.Oid)!, isCascade: true);

    public void Reword(DdlContext context, Func<string, string> reword)
    {
        foreach (StoredText text in Texts(context).ToArray())
        {
            if (reword(text.Text) is var changed && changed != text.Text)
            {
                text.Put(changed);
                context.Reload();
            }
        }
    }

    private static void PutDefault(DdlContext context, StoredFunction function, int place, string? text)
    {
        if (text is null)
        {
            FunctionChanges.Drop(context, function, isCascade: true);
            return;
        }

        FunctionDdl.Put(context, function with { Parameters = [.. function.Parameters.Select((parameter, i) => i == place ? parameter with { Default = text } : parameter)] });
    }
}
