using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>The pg_get_* family: definitions as text.</summary>
internal static class DeparseFunctions
{
    private static readonly SqlType O = SqlType.Oid_;
    private static readonly SqlType T = SqlType.Text;
    private static readonly SqlType B = SqlType.Bool;
    private static readonly SqlType I = SqlType.Int8;

    public static void Register()
    {
        Add("format_type", T, [O, I], (arguments, context) => arguments[0].IsNull
            ? Datum.Null
            : Datum.Text(TypeModifier.Format(context.Catalog(), arguments.Oid(0), arguments[1].IsNull ? null : (int)arguments[1].AsInt)), Volatility.Stable, strict: false);
        Add("oidvectortypes", T, [SqlType.OidVector], (arguments, context) => Datum.Text(string.Join(
            ", ", arguments[0].AsArray.Elements.Select(oid => TypeModifier.Format(context.Catalog(), (uint)oid.AsInt, null)))));
        AddOverloads("pg_get_expr", T, [[SqlType.PgNodeTree, O], [SqlType.PgNodeTree, O, B], [T, O], [T, O, B]], (arguments, context) =>
            Datum.Text(ExpressionText.Print(arguments[0].AsText, context.Catalog().FindRelation(arguments.Oid(1)) as TableDef, context, arguments is [_, _, { AsBool: true }])));
        AddOverloads("pg_get_constraintdef", T, [[O], [O, B]], (arguments, context) => TextOrNull(Constraint(context, arguments.Oid(0), arguments is [_, { AsBool: true }]) ?? UserTypeRows.ConstraintText(context, arguments.Oid(0), arguments is [_, { AsBool: true }])));
        AddOverloads("pg_get_indexdef", T, [[O], [O, I, B]], (arguments, context) =>
            TextOrNull(Index(context, arguments.Oid(0), arguments.Length > 1 ? (int)arguments[1].AsInt : 0, arguments.Length > 1 && arguments[2].AsBool)));
        AddOverloads("pg_get_viewdef", T, [[O], [O, B], [O, I]], (arguments, context) => TextOrNull(View(context, arguments.Oid(0), arguments[1..])));
        AddOverloads("pg_get_viewdef", T, [[T], [T, B]], (arguments, context) =>
        {
            CatalogSnapshot catalog = context.Catalog();
            return TextOrNull(new CatalogNames(catalog).FindRelation(arguments[0].AsText) is uint oid ? View(context, oid, arguments[1..]) : null);
        });
        RoutineRows.RegisterTexts();
        AddOverloads("pg_get_ruledef", T, [[O], [O, B]], (_, _) => Datum.Null);
        Add("pg_get_statisticsobjdef", T, [O], (_, _) => Datum.Null);
        Add("pg_get_statisticsobjdef_columns", T, [O], (_, _) => Datum.Null);
    }

    /// <param name="style">Nothing, whether it is pretty, or the width of the lines of a pretty text.</param>
    private static string? View(EvaluationContext context, uint oid, ReadOnlySpan<Datum> style)
    {
        CatalogSnapshot catalog = context.Catalog();
        bool hasWidth = style is [{ Kind: DatumKind.Int }];
        return catalog.FindRelation(oid)?.Query is { } view
            ? Definitions.OfView(catalog, view, context, hasWidth || style is [{ AsBool: true }], hasWidth ? (int)Math.Clamp(style[0].AsInt, -1, int.MaxValue) : 0)
            : null;
    }

    private static string? Index(EvaluationContext context, uint oid, int part, bool isPretty)
    {
        if (context.Catalog().FindIndex(oid) is not (TableDef table, TableIndex index))
        {
            return null;
        }

        return part == 0 ? Deparser.Index(table, index, context, isPretty) : part > 0 && part <= index.Ordinals.Count ? PrintedIndexText.For(table, index, context, isPretty).Column(part - 1) : "";
    }

    private static string? Constraint(EvaluationContext context, uint oid, bool isPretty)
    {
        CatalogSnapshot catalog = context.Catalog();
        foreach (TableDef table in catalog.Relations.OfType<TableDef>())
        {
            foreach (TableIndex index in table.Indexes)
            {
                if (CatalogOids.IndexConstraint(index.Oid) == oid)
                {
                    return index.IsExclusion ? Deparser.Exclusion(table, index, context, isPretty) : Deparser.Constraint(table, index);
                }
            }

            for (int i = 0; i < table.Checks.Count; i++)
            {
                if (CatalogOids.CheckConstraint(table.Oid, i) == oid)
                {
                    CheckDef check = table.Checks[i] with { Text = catalog.Shown(table.Checks[i].Text) };
                    return Deparser.Check(check, ExpressionText.TryPrint(check.Text, table, context, isPretty));
                }
            }

            if (table.Triggers.FirstOrDefault(trigger => trigger.Oid == oid) is { Deferral: { } deferral })
            {
                return "TRIGGER" + ForeignKeyRows.Words(deferral);
            }

            if (table.ForeignKeys.Concat(catalog.PartitionOf(table)?.InheritedKeys ?? []).FirstOrDefault(key => key.Oid == oid) is { } foreign)
            {
                return ForeignKeyRows.Definition(catalog, foreign);
            }
        }

        return null;
    }
}
