using Picodata.Core;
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
            : Datum.Text(TypeModifier.Format(context.System().Catalog, arguments.Oid(0), arguments[1].IsNull ? null : (int)arguments[1].AsInt)), Volatility.Stable, strict: false);
        AddOverloads("pg_get_expr", T, [[SqlType.PgNodeTree, O], [SqlType.PgNodeTree, O, B], [T, O], [T, O, B]], (arguments, context) =>
            Datum.Text(ExpressionText.Print(arguments[0].AsText, context.System().Catalog.FindRelation(arguments.Oid(1)) as TableDef, context, arguments is [_, _, { AsBool: true }])));
        AddOverloads("pg_get_constraintdef", T, [[O], [O, B]], (arguments, context) => TextOrNull(Constraint(context, arguments.Oid(0), arguments is [_, { AsBool: true }]) ?? UserTypeRows.ConstraintText(context, arguments.Oid(0), arguments is [_, { AsBool: true }])));
        AddOverloads("pg_get_indexdef", T, [[O], [O, I, B]], (arguments, context) =>
            TextOrNull(Index(context, arguments.Oid(0), arguments.Length > 1 ? (int)arguments[1].AsInt : 0, arguments.Length > 1 && arguments[2].AsBool)));
        AddOverloads("pg_get_viewdef", T, [[O], [O, B], [O, I]], (arguments, context) => TextOrNull(View(context, arguments.Oid(0), arguments[1..])));
        AddOverloads("pg_get_viewdef", T, [[T], [T, B]], (arguments, context) =>
        {
            CatalogSnapshot catalog = context.System().Catalog;
            return TextOrNull(new CatalogNames(catalog).FindRelation(arguments[0].AsText) is uint oid ? View(context, oid, arguments[1..]) : null);
        });
        Routines();
        AddOverloads("pg_get_ruledef", T, [[O], [O, B]], (_, _) => Datum.Null);
        Add("pg_get_statisticsobjdef", T, [O], (_, _) => Datum.Null);
        Add("pg_get_statisticsobjdef_columns", T, [O], (_, _) => Datum.Null);
    }

    private static void Routines()
    {
        Add("pg_get_functiondef", T, [O], RoutineRows.OrStored(RoutineTexts.Definition, (arguments, context) =>
            TextOrNull(FindRoutine(context, arguments.Oid(0)) is RoutineDef routine ? Deparser.Routine(routine) : null)));
        foreach (string name in (string[])["pg_get_function_arguments", "pg_get_function_identity_arguments"])
        {
            Add(name, T, [O], RoutineRows.OrStored((reader, stored) => RoutineTexts.Arguments(reader, stored, name == "pg_get_function_arguments"), (arguments, context) =>
            {
                uint oid = arguments.Oid(0);
                if (FindRoutine(context, oid) is RoutineDef routine)
                {
                    return Datum.Text(Deparser.Arguments(routine));
                }

                return TextOrNull(FindFunction(oid) is FunctionDef function ? Arguments(function) : null);
            }));
        }

        Add("pg_get_function_result", T, [O], RoutineRows.OrStored((reader, stored) => RoutineTexts.Result(reader.System().Catalog, stored), (arguments, _) => TextOrNull(FindFunction(arguments.Oid(0)) is FunctionDef function
            ? (function.Kind == FunctionKind.Set ? "SETOF " : "") + function.Result.DisplayName
            : null)));
    }

    private static string Arguments(FunctionDef function)
    {
        IEnumerable<string> fixedOnes = function.Parameters.Select(type => type.DisplayName);
        return string.Join(", ", function.Variadic is null ? fixedOnes : fixedOnes.Append($"VARIADIC {function.Variadic.DisplayName}[]"));
    }

    private static RoutineDef? FindRoutine(EvaluationContext context, uint oid) => context.System().Catalog.Routines.FirstOrDefault(routine => routine.Oid == oid);

    private static FunctionDef? FindFunction(uint oid) => FunctionTable.BuiltIn.All.FirstOrDefault(function => function.Oid == oid && !function.IsOperator);

    /// <param name="style">Nothing, whether it is pretty, or the width of the lines of a pretty text.</param>
    private static string? View(EvaluationContext context, uint oid, ReadOnlySpan<Datum> style)
    {
        CatalogSnapshot catalog = context.System().Catalog;
        bool hasWidth = style is [{ Kind: DatumKind.Int }];
        return catalog.FindRelation(oid) is ViewDef view
            ? Definitions.OfView(catalog, view, context, hasWidth || style is [{ AsBool: true }], hasWidth ? (int)Math.Clamp(style[0].AsInt, -1, int.MaxValue) : 0)
            : null;
    }

    private static string? Index(EvaluationContext context, uint oid, int part, bool isPretty)
    {
        if (context.System().Catalog.FindIndex(oid) is not (TableDef table, TableIndex index))
        {
            return null;
        }

        return part == 0 ? Deparser.Index(table, index, context, isPretty) : part > 0 && part <= index.Ordinals.Count ? new IndexText(table, index, context, isPretty).Column(part - 1) : "";
    }

    private static string? Constraint(EvaluationContext context, uint oid, bool isPretty)
    {
        CatalogSnapshot catalog = context.System().Catalog;
        foreach (TableDef table in catalog.Relations.OfType<TableDef>())
        {
            foreach (TableIndex index in table.Indexes)
            {
                if (CatalogOids.IndexConstraint(index.Oid) == oid)
                {
                    return Deparser.Constraint(table, index);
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
