using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Deparsing;

// Calls of functions: plain ones, and the forms that the standard has for some.
internal sealed partial class ExpressionText
{
    private static readonly string[] ValueKeywords =
        ["current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "current_user", "session_user", "user", "current_role", "current_catalog", "current_schema"];

    /// <summary>A call in FROM.</summary>
    public string FromCall(Expr e) => e is FunctionCallExpr ? Print(e).Text : throw Unprintable();

    private Part Call(FunctionCallExpr x)
    {
        BoundExpression? call = notes.Values.GetValueOrDefault(x);
        if (((call as BoundCall)?.Function ?? (call as BoundSetReturning)?.Function)?.Definition.Stored is { } stored)
        {
            return new Part($"{FunctionName(x.Name.Name, stored.Function.SchemaOid)}({string.Join(", ", StoredArguments(x, stored))})") { IsCall = true };
        }

        if (((call as BoundAggregate)?.Function ?? (call as BoundWindowCall)?.Aggregate)?.Definition.Stored is { } aggregate)
        {
            string name = FunctionName(x.Name.Name, aggregate.Function.SchemaOid);
            Expr[] given = [.. x.Arguments.Take(aggregate.Function.Parameters.Count(parameter => parameter.Mode != 'v'))];
            Part[] parts = [.. given.Zip(aggregate.Parameters, (argument, type) => As(argument, type.Declared))];
            return new Part(WithClauses(x, name, StoredArguments(x, aggregate), given, parts)) { IsCall = true };
        }

        if (x.Name.Schema is null && Form(x) is { } form)
        {
            return form;
        }

        if (!FunctionTable.BuiltIn.Exists(x.Name.Name)
            && RangeConstructors.Find(x.Name, [.. x.Arguments.Select(TypeOf)], catalog) is var (range, made))
        {
            string bounds = Joined(x.Arguments.Zip(made.ArgumentTypes, (argument, type) => As(argument, type)));
            return new Part($"{FunctionName(range.Name, range.Row.SchemaOid)}({bounds})") { IsCall = true };
        }

        if (x.Arguments is [var only] && !FunctionTable.BuiltIn.Exists(x.Name.Name) && !x.Name.Name.StartsWith("json", StringComparison.Ordinal))
        {
            // the name of a type, which PostgreSQL has as a function where the cast is one
            SqlType type = Declared(new TypeName(x.Name, [])).Type;
            Part cast = Cast(only, type, -1);
            return cast.IsCall && TypeOf(only) != type ? cast with { Text = $"{FunctionName(x.Name.Name, CatalogOids.PgCatalog)}({Print(only).Text})" } : cast;
        }

        SqlType[] types = ParameterTypes(x);
        return new Part((x.HasOwnSyntax ? StandardForm(x, types) : null) ?? BuiltIn(x, types)) { IsCall = true };
    }

    /// <summary>With its schema unless the reader's path leads there.</summary>
    private string FunctionName(string name, uint schemaOid) => (TextNames.Resolve(catalog, new TextName(NameKind.Function, null, name))?.Oid ?? CatalogOids.PgCatalog) == schemaOid
        ? Identifiers.Quote(name)
        : Identifiers.Qualify(catalog.SchemaName(schemaOid), name);

    private IEnumerable<string> StoredArguments(FunctionCallExpr x, CalledFunction called)
    {
        (StoredParameter Parameter, VariableType Type)[] inputs = [.. called.Function.Parameters.Zip(called.Parameters).Where(input => input.First.IsInput)];
        for (int i = 0; i < x.Arguments.Count; i++)
        {
            string? name = x.ArgumentNames?[i];
            (StoredParameter parameter, VariableType type) = name is null ? inputs[i] : inputs.First(input => input.Parameter.Name == name);
            if (parameter.Mode == 'v' && !x.IsVariadic)
            {
                yield return "VARIADIC " + ArrayOf([.. x.Arguments.Skip(i)], type.Type).Text;
                break;
            }

            yield return Label(x, i) + As(x.Arguments[i], type.Declared).Text;
        }
    }

    private static string Label(FunctionCallExpr x, int place) =>
        (x.IsVariadic && place == x.Arguments.Count - 1 ? "VARIADIC " : "") + (x.ArgumentNames?[place] is { } name ? $"{Identifiers.Quote(name)} => " : "");

    /// <summary>What looks like a call and is none; null for others.</summary>
    private Part? Form(FunctionCallExpr x)
    {
        string name = x.Name.Name.ToUpperInvariant();
        switch (x.Name.Name)
        {
            case var word when x.HasOwnSyntax && ValueKeywords.Contains(word):
                return new Part(name + (x.Arguments.Count == 0 ? "" : $"({Print(x.Arguments[0]).Text})"));
            case "coalesce" or "greatest" or "least":
                SqlType common = CommonType(x.Arguments);
                return new Part($"{name}({Joined(x.Arguments.Select(argument => As(argument, common)))})");
            case "nullif":
                (Part left, Part right) = Operands("=", x.Arguments[0], x.Arguments[1]);

                // the first argument gives the type of the result, which a cast must not change
                bool isKept = OperandTypes("=", TypeOf(x.Arguments[0]), TypeOf(x.Arguments[1])).Left == TypeOf(x);
                return new Part($"NULLIF({(isKept ? left : As(x.Arguments[0], TypeOf(x))).Text}, {right.Text})");
            case "grouping":
                return new Part($"GROUPING({Joined(x.Arguments.Select(Print))})");
            default:
                return null;
        }
    }

    /// <summary>Null where PostgreSQL shows a plain call.</summary>
    private string? StandardForm(FunctionCallExpr x, SqlType[] types)
    {
        if (x is { Name.Name: "substring", Arguments.Count: 2 } && !types[1].IsInteger)
        {
            return null;
        }

        Part[] a = [.. x.Arguments.Select((argument, i) => Assigned(argument, types[i]))];
        string Behind(int place, string words) => place < a.Length ? words + a[place].Text : "";
        string Word(int place, string before) => place < a.Length ? before + ((LiteralExpr)x.Arguments[place]).Value.AsText.ToUpperInvariant() : "";
        return x.Name.Name switch
        {
            "extract" => $"EXTRACT({Identifiers.Quote(((LiteralExpr)x.Arguments[0]).Value.AsText)} FROM {a[1].Text})",
            "timezone" => $"({Operand(a[1])} AT TIME ZONE {Operand(a[0])})",
            "overlaps" => $"(({Operand(a[0])}, {Operand(a[1])}) OVERLAPS ({Operand(a[2])}, {Operand(a[3])}))",
            "position" => $"POSITION(({a[1].Text}) IN ({a[0].Text}))",
            "overlay" => $"OVERLAY({a[0].Text} PLACING {a[1].Text} FROM {a[2].Text}{Behind(3, " FOR ")})",
            "substring" => types[1].IsInteger ? $"SUBSTRING({a[0].Text} FROM {a[1].Text}{Behind(2, " FOR ")})" : $"SUBSTRING({a[0].Text} SIMILAR {a[1].Text} ESCAPE {a[2].Text})",
            "btrim" or "ltrim" or "rtrim" => $"TRIM({x.Name.Name[0] switch { 'b' => "BOTH", 'l' => "LEADING", _ => "TRAILING" }}{Behind(1, " ")} FROM {a[0].Text})",
            "normalize" => $"NORMALIZE({a[0].Text}{Word(1, ", ")})",
            "is_normalized" => $"({Operand(a[0])} IS{Word(1, " ")} NORMALIZED)",
            _ => null,
        };
    }

    private string BuiltIn(FunctionCallExpr x, SqlType[] types)
    {
        Expr[] given = [.. x.Arguments, .. x.IsWithinGroup ? x.OrderBy.Select(item => item.Expr) : []];
        Part[] parts = [.. given.Select((argument, i) => As(argument, types[i]))];
        int spread = x.IsVariadic ? -1 : VariadicPlace(x.Name.Name);
        IEnumerable<string> arguments = spread >= 0 && spread < parts.Length
            ? [.. parts[..spread].Select(part => part.Text), $"VARIADIC ARRAY[{Joined(parts[spread..])}]"]
            : parts.Take(x.Arguments.Count).Select((part, i) => Label(x, i) + part.Text);

        string name = x.Name.Schema == "information_schema" ? Identifiers.Qualify(x.Name.Schema, x.Name.Name) : FunctionName(x.Name.Name, CatalogOids.PgCatalog);
        return WithClauses(x, name, arguments, given, parts);
    }

    /// <summary>A call with DISTINCT, ORDER BY, FILTER and OVER.</summary>
    /// <param name="parts">The texts of <paramref name="given"/>.</param>
    private string WithClauses(FunctionCallExpr x, string name, IEnumerable<string> arguments, Expr[] given, Part[] parts)
    {
        // a key that is also an argument is converted as that is
        string order = Ordered(x.OrderBy, key => Key(Array.FindIndex(given, argument => IsSame(argument, key)) is >= 0 and var at ? parts[at] : Output(key, SqlType.Text)));
        return $"{name}({(x.IsDistinct ? "DISTINCT " : "")}{(x.IsStar ? "*" : string.Join(", ", arguments))}"
            + (order.Length == 0 ? ")" : x.IsWithinGroup ? $") WITHIN GROUP (ORDER BY {order})" : $" ORDER BY {order})")
            + (x.Filter is null ? "" : $" FILTER (WHERE {Assigned(x.Filter, SqlType.Bool).Text})") + (x.Over is null ? "" : " OVER " + Over(x.Over));

        bool IsSame(Expr argument, Expr key) => x.IsWithinGroup ? ReferenceEquals(argument, key)
            : argument is not (CollateExpr or LiteralExpr) && key is not CollateExpr && notes.Values[key].Equals(notes.Values[argument]);
    }

    /// <summary>Where the arguments begin that PostgreSQL's function takes as one array; -1 for none.</summary>
    private static int VariadicPlace(string name) => name is "json_extract_path" or "json_extract_path_text" or "jsonb_extract_path" or "jsonb_extract_path_text" ? 1 : -1;

    /// <summary>The types that PostgreSQL's function takes, for the arguments and then the keys of WITHIN GROUP. A call may be folded to a constant, so its function is looked up again.</summary>
    private SqlType[] ParameterTypes(FunctionCallExpr x)
    {
        string name = x.Name.Name;
        if (x.IsWithinGroup && HypotheticalRanks.Has(name))
        {
            SqlType[] common = [.. x.Arguments.Zip(x.OrderBy, (argument, key) => CommonType([key.Expr, argument]))];
            return [.. common, .. common];
        }

        if (JsonRecordBinder.MakesRowsOfJson(x))
        {
            return [.. x.Arguments.Skip(1).Select(_ => SqlType.Any), name.StartsWith("jsonb", StringComparison.Ordinal) ? SqlType.Jsonb : SqlType.Json];
        }

        List<Expr> keys = x.IsWithinGroup ? [.. x.OrderBy.Select(item => item.Expr)] : [], arranged = [.. NamedParameters.Arrange(x).Arguments, .. keys];
        SqlType[] own = [.. arranged.Select((argument, i) => x.IsVariadic && i == arranged.Count - 1 ? TypeOf(argument).Element ?? SqlType.Unknown : TypeOf(argument))];
        ResolvedFunction function = FunctionTable.BuiltIn.Resolve(name, own);
        SqlType[] types = [.. x.Arguments.Concat(keys).Select(argument => arranged.FindIndex(other => ReferenceEquals(other, argument))).Select(place => ParameterType(function, own, place))];
        return x.IsVariadic ? [.. types[..^1], types[^1] == SqlType.Any ? SqlType.Any : SqlType.ArrayOf(types[^1])] : types;
    }

    private static SqlType ParameterType(ResolvedFunction function, SqlType[] own, int place)
    {
        SqlType given = own[place], taken = function.ArgumentTypes[place];
        SqlType declared = function.Definition.Parameters.ElementAtOrDefault(place) ?? function.Definition.Variadic ?? taken;
        return function.Name switch
        {
            "nextval" or "currval" or "setval" when place == 0 => SqlType.RegClass,
            "min" or "max" => given == SqlType.Varchar || given == SqlType.NameType || given == SqlType.Unknown ? SqlType.Text : given,
            "generate_series" or "mod" or "gcd" or "lcm" => taken,
            "length" or "char_length" or "character_length" when given == SqlType.Bpchar => given,
            _ when declared == SqlType.AnyCompatible || declared == SqlType.AnyCompatibleArray => taken,
            _ when declared == SqlType.Any || (declared.Category == 'P' && given != SqlType.Unknown) => SqlType.Any,

            // functions may take wider integers here than in PostgreSQL
            _ when taken.Element?.IsInteger == true && given.Element?.IsInteger == true => given,
            _ when taken.IsInteger => given.IsInteger && (given != SqlType.Int2 || taken != SqlType.Int4) ? given : given == SqlType.Unknown && taken == SqlType.Int8 ? SqlType.Int4 : taken,
            _ => function.Kind == FunctionKind.Aggregate && own.Length == 1 && given.Category == 'N' ? given : taken,
        };
    }
}
