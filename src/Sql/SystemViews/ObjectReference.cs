using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.SystemViews;

/// <summary>Between the oids of the reg* types and the names of their objects, quoted and qualified as users write them.</summary>
internal static partial class ObjectReference
{
    /// <summary>Operators are numbered from here, in the order of their table. Those that foreign keys name have PostgreSQL's numbers.</summary>
    private const int FirstOperator = 7000;

    /// <summary>Only signatures of the functions of types name them.</summary>
    private static readonly (uint, string)[] InternalTypes = [(2275, "cstring"), (2281, "internal")];

    private static readonly Lazy<Signature[]> Operators = new(() =>
    [
        .. OperatorTable.All.Select((sign, i) => new Signature((uint)(FirstOperator + i), sign.Name, [.. sign.Parameters.Select(type => type.Oid).Prepend(0u).TakeLast(2)]))
            .Where(sign => sign.Name != "=" || !EqualityOperators.All.ContainsKey((sign.Arguments[0], sign.Arguments[1]))),
        .. EqualityOperators.All.Select(sign => new Signature(sign.Value, "=", [sign.Key.Left, sign.Key.Right])),
    ]);

    /// <summary>Null when there is no such object, or several. 42602 and 22P02 for what is no name.</summary>
    public static uint? Find(SqlType type, string text, IObjectNames? names) => type.Name switch
    {
        "regclass" => names?.FindRelation(text),
        "regtype" => FindType(text, names),
        "regnamespace" => names?.FindNamespace(Identifiers.Quote(Unqualified(text))),
        "regconfig" => SearchConfiguration.Find(text)?.Oid,
        "regrole" => FindListed(type, Unqualified(text), names),
        "regcollation" or "regdictionary" => FindListed(type, Identifiers.BuiltInName(text), names),
        _ => Candidates(type, text.Trim(), names) is [var only] ? only.Oid : null,
    };

    /// <summary>Null when there is no such object.</summary>
    public static string? NameOf(SqlType type, uint oid, IObjectNames? names) => type.Name switch
    {
        "regclass" => names?.RelationName(oid),
        "regtype" => TypeName(oid, names),
        "regnamespace" => names?.NamespaceName(oid),
        "regconfig" or "regrole" or "regcollation" or "regdictionary" =>
            Listed(type, names).Where(entry => entry.Oid == oid).Select(entry => Identifiers.Quote(entry.Name)).FirstOrDefault(),
        _ => SignatureName(type, oid, names),
    };

    /// <summary>The error for a name that <see cref="Find"/> has not found.</summary>
    public static DbException Missing(SqlType type, string text, IObjectNames? names)
    {
        StackGuard.Check();
        if (type.Name is "regproc" or "regoper" && Candidates(type, text, names).Length > 1)
        {
            return new DbException(SqlStates.AmbiguousFunction, $"more than one {(RegCodec.IsOperator(type) ? "operator" : "function")} named \"{text}\"");
        }

        if (Qualifier().Match(text) is { Success: true, Value: var schema } && (names?.FindNamespace(schema) ?? CatalogOids.Namespace(schema.ToLowerInvariant())) == 0)
        {
            (type, text) = (SqlType.RegNamespace, schema);
        }

        (string state, string what) = type.Name switch
        {
            "regclass" => (SqlStates.UndefinedTable, "relation"),
            "regnamespace" => (SqlStates.InvalidSchemaName, "schema"),
            "regproc" or "regprocedure" => (SqlStates.UndefinedFunction, "function"),
            "regoper" or "regoperator" => (SqlStates.UndefinedFunction, "operator"),
            "regconfig" => (SqlStates.UndefinedObject, "text search configuration"),
            "regdictionary" => (SqlStates.UndefinedObject, "text search dictionary"),
            _ => (SqlStates.UndefinedObject, type.Name["reg".Length..]),
        };
        return new DbException(state, $"{what} \"{text}\" does not exist");
    }

    private static CatalogSnapshot? CatalogOf(IObjectNames? names) => (names as CatalogNames)?.Catalog ?? (names as ISystemAccess)?.Catalog;

    private static bool HasArguments(SqlType type) => type == SqlType.RegProcedure || type == SqlType.RegOperator;

    private static string Unqualified(string text) =>
        Identifiers.Split(text) is [var name] ? name : throw new DbException(SqlStates.InvalidName, "invalid name syntax");

    private static IEnumerable<(uint Oid, string Name)> Listed(SqlType type, IObjectNames? names) => type.Name switch
    {
        "regrole" => ((names as ISystemAccess)?.Roles ?? []).Select(role => (CatalogOids.Role(role.Id), role.Name)),
        "regconfig" => SearchConfiguration.All.Select(configuration => (configuration.Oid, configuration.Name)),
        "regdictionary" => SearchDictionary.All.Select(dictionary => (dictionary.Oid, dictionary.Name)),
        "regcollation" => CollationRows.All(CatalogOf(names)).Select(collation => (collation.Oid, collation.Name)),
        _ => TypeRows.Names(CatalogOf(names)).Concat(InternalTypes),
    };

    private static uint? FindListed(SqlType type, string? name, IObjectNames? names) =>
        Listed(type, names).Where(entry => entry.Name == name).Select(entry => (uint?)entry.Oid).FirstOrDefault();

    private static uint? FindType(string text, IObjectNames? names)
    {
        if (!text.Contains('(') && (!text.Contains('"') || !text.Any(char.IsUpper))
            && Types.TypeNames.Find(text) is { ComesLast: false } plain)
        {
            return plain.Oid;
        }

        TypeName parsed = SqlParser.ParseTypeName(text);
        try
        {
            return (names is ISystemAccess session ? Sql.TypeNames.Declared(parsed, session.Catalog) : Sql.TypeNames.Resolve(parsed)).Type.Oid;
        }
        catch (DbException unknown) when (unknown.SqlState is SqlStates.UndefinedObject or SqlStates.FeatureNotSupported or SqlStates.InvalidSchemaName)
        {
            // there are also types that no expression can have
            return parsed is { ArrayDimensions: 0, Name.Schema: null or "pg_catalog" or "public" } ? FindListed(SqlType.RegType, parsed.Name.Name, names) : null;
        }
    }

    private static string? TypeName(uint oid, IObjectNames? names) =>
        (SqlType.ByOid(oid) is { ComesLast: false } plain ? plain.DisplayName : null)
        ?? (names is ISystemAccess { Catalog: var catalog } && catalog.FindType(oid) is { } type ? catalog.Written(type) : null)
        ?? Listed(SqlType.RegType, names).Where(entry => entry.Oid == oid).Select(entry => Identifiers.Quote(entry.Name)).FirstOrDefault();

    private static IEnumerable<Signature> Signatures(SqlType type, Func<uint, string, bool> isMeant, IObjectNames? names)
    {
        if (RegCodec.IsOperator(type))
        {
            return Operators.Value.Concat(UsersOperators(CatalogOf(names))).Where(sign => isMeant(sign.Oid, sign.Name));
        }

        IEnumerable<Signature> procedures = (CatalogOf(names)?.Routines ?? []).Where(routine => isMeant(routine.Oid, routine.Name))
            .Select(routine => new Signature(routine.Oid, routine.Name, [.. routine.Parameters.Select(parameter => parameter.Oid)], routine.Schema.Name));
        IEnumerable<Signature> stored = CatalogOf(names) is not { } catalog ? [] : catalog.StoredFunctions.Where(function => isMeant(function.Oid, function.Name))
            .Select(function => new Signature(function.Oid, function.Name, [.. function.InputOids], catalog.SchemaName(function.SchemaOid), catalog.IsVisible(function)));
        return FunctionTable.BuiltIn.All.Where(function => isMeant(function.Oid, function.Name)).Select(SignatureOf).Concat(procedures).Concat(stored);
    }

    private static IEnumerable<Signature> UsersOperators(CatalogSnapshot? catalog) =>
        from one in catalog?.StoredNotations.OfType<StoredOperator>() ?? []
        select new Signature(
            one.Oid, one.Name, [.. one.InputOids.Prepend(0u).TakeLast(2)], catalog!.SchemaName(one.SchemaOid), catalog.IsVisible(one));

    private static Signature SignatureOf(FunctionDef function) => new(
        function.Oid,
        function.Name,
        TypeRows.TypeFunctions.FirstOrDefault(listed => listed.Oid == function.Oid).Arguments
            ?? [.. function.Parameters.Append(function.Variadic).OfType<SqlType>().Select(type => type.Oid)]);

    private static Signature[] Candidates(SqlType type, string text, IObjectNames? names)
    {
        (string name, uint[]? arguments) = HasArguments(type) ? SplitCall(type, text, names) : (text, null);
        List<string> parts = Identifiers.Split(name);
        IEnumerable<Signature> named = Signatures(type, (_, other) => other == parts[^1], names).Where(found => parts.Count == 1 ? found.IsVisible : parts[^2] == found.Schema);
        return [.. named.Where(found => arguments?.SequenceEqual(found.Arguments) != false)];
    }

    private static (string Name, uint[]? Arguments) SplitCall(SqlType type, string text, IObjectNames? names)
    {
        if (Call().Match(text) is not { Success: true } call)
        {
            throw new DbException(SqlStates.InvalidTextRepresentation, $"expected a name and its argument types in parentheses: \"{text}\"");
        }

        uint[] arguments = [.. call.Groups["type"].Captures.Select(written => Argument(written.Value.Trim()))];
        return !RegCodec.IsOperator(type) || arguments.Length == 2 ? (call.Groups["name"].Value, arguments) : throw new DbException(
            arguments.Length == 1 ? SqlStates.UndefinedParameter : SqlStates.TooManyArguments,
            "an operator has two argument types",
            hint: "Write NONE for the left one of a prefix operator.");

        uint Argument(string written) => RegCodec.IsOperator(type) && written.Equals("none", StringComparison.OrdinalIgnoreCase)
            ? 0
            : FindType(written, names) ?? throw Missing(SqlType.RegType, written, names);
    }

    private static string? SignatureName(SqlType type, uint oid, IObjectNames? names)
    {
        if (Signatures(type, (other, _) => other == oid, names).FirstOrDefault() is not { } found)
        {
            return null;
        }

        string name = (found.IsVisible ? "" : Identifiers.Quote(found.Schema) + ".")
            + (RegCodec.IsOperator(type) ? found.Name : Identifiers.Quote(found.Name));
        return HasArguments(type) ? $"{name}({string.Join(',', found.Arguments.Select(argument => TypeName(argument, names) ?? "NONE"))})"
            : found.IsVisible && Signatures(type, (_, other) => other == found.Name, names).Count(other => other.IsVisible) > 1 ? $"{found.Schema}.{name}"
            : name;
    }

    [GeneratedRegex("""^(?<name>(?>(?:"[^"]*"|[^"(])+))\((?>\s*)(?:(?<type>(?>(?:"[^"]*"|\([^()]*\)|[^"(),])+))(?:,(?!\s*\))|(?=\))))*\)$""")]
    private static partial Regex Call();

    [GeneratedRegex(@"^\w+(?=\.[^.]*$)")]
    private static partial Regex Qualifier();

    /// <param name="Arguments">Oids of types; 0 for the left one of a prefix operator.</param>
    private sealed record Signature(uint Oid, string Name, uint[] Arguments, string Schema = "pg_catalog", bool IsVisible = true);
}
