using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>The functions, operators and casts that PostgreSQL has in extensions. They need no CREATE EXTENSION here.</summary>
internal static class ExtensionFunctions
{
    /// <summary>Functions of these extensions that are refused with 0A000.</summary>
    private static readonly string[] Missing =
    [
        "armor", "connectby", "dearmor", "dmetaphone", "dmetaphone_alt", "metaphone", "pgp_armor_headers", "pgp_key_id",
        "pgp_pub_decrypt", "pgp_pub_decrypt_bytea", "pgp_pub_encrypt", "pgp_pub_encrypt_bytea", "populate_record", "querytree",
    ];

    /// <summary>The tables of functions and of operators fill it while they are made.</summary>
    private static readonly ConcurrentDictionary<FunctionDef, bool> Added = new();

    /// <summary>True when only extensions have the name. It is then found under every schema, and a user's function comes first.</summary>
    public static bool HasName(string name) => name is "gen_random_uuid" or "pg_stat_statements_reset"
        || (FunctionTable.BuiltIn.Named(name) is [_, ..] named && named.All(Include));

    /// <summary>True for a function or operator of an extension.</summary>
    public static bool Include(FunctionDef function) => Added.ContainsKey(function);

    public static bool Lacks(string name) => Missing.Contains(name);

    /// <summary>Call this after the other lists, because some of these functions build on theirs.</summary>
    public static void Add(FunctionBuilder builder) => AddAll(
        builder, TrigramFunctions.Add, UuidFunctions.Add, CryptoFunctions.Add, PgpFunctions.Add, CitextFunctions.Add,
        HstoreFunctions.Add, LtreeFunctions.Add, IntArrayFunctions.Add, FuzzyMatchFunctions.Add, Unaccent.Add, NormalRandom.Add);

    /// <inheritdoc cref="Add"/>
    public static void AddOperators(FunctionBuilder builder) => AddAll(
        builder, TrigramFunctions.AddOperators, CitextFunctions.AddOperators, HstoreFunctions.AddOperators,
        LtreeFunctions.AddOperators, IntArrayFunctions.AddOperators);

    public static void AddPrefix(FunctionBuilder builder) => AddAll(builder, HstoreFunctions.AddPrefix, IntArrayFunctions.AddPrefix);

    public static IEnumerable<Cast> Casts() => CitextFunctions.Casts().Concat(HstoreFunctions.Casts());

    /// <summary>The elements of an array without NULLs; 22004.</summary>
    public static Datum[] Elements(Datum array) => Array.Exists(array.AsArray.Elements, element => element.IsNull)
        ? throw new DbException(SqlStates.NullValueNotAllowed, "array must not contain nulls")
        : array.AsArray.Elements;

    private static void AddAll(FunctionBuilder builder, params Action<FunctionBuilder>[] lists)
    {
        int first = builder.Functions.Count;
        Array.ForEach(lists, list => list(builder));
        foreach (FunctionDef function in builder.Functions.Skip(first))
        {
            Added[function] = true;
        }
    }
}
