using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// pg_rewrite.ev_action. PostgreSQL has the tree of the whole query there. This has only the output columns with their origins, from which
/// PostgREST finds the keys of a view.
/// </summary>
internal static partial class ViewTrees
{
    private static readonly ConditionalWeakTable<Relation, string> Known = new();

    public static string Of(SystemScan scan, ViewDef view) => Known.GetValue(view.Table ?? (Relation)view, _ =>
    {
        var binder = new Binder(scan.Catalog.OfTexts, FunctionTable.BuiltIn, new EvaluationContext(TypeContext.Default));
        IEnumerable<string> targets = (ViewQueries.TryBind(binder, view)?.ResultColumns ?? []).Select((column, i) =>
            $"{{TARGETENTRY :resno {i + 1} :resname {Special().Replace(column.Name, @"\$0")} :ressortgroupref 0 "
            + $":resorigtbl {column.TableOid} :resorigcol {column.ColumnNumber} :resjunk false}}");
        return $"({{QUERY :commandType 1 :targetList ({string.Join(' ', targets)}) :returningList <>}})";
    });

    [GeneratedRegex(@"[\s(){}\\]")]
    private static partial Regex Special();
}
