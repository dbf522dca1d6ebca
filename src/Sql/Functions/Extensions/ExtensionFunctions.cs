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

    /// <summary>True when only extensions have the name. It is then found under every schema, and a user's function comes first.</summary>
    public static bool HasName(string name) =>
        name is "gen_random_uuid" || FunctionTable.BuiltIn.OriginOf(name) == FunctionOrigin.Extension;

    /// <summary>True for the functions of extensions that release 0.2.0 has.</summary>
    public static bool WasReleased(string name) => name is "digest" or "hmac" or "uuid_generate_v3" or "uuid_generate_v4"
        or "uuid_generate_v5" or "uuid_nil" or "uuid_ns_dns" or "uuid_ns_oid" or "uuid_ns_url" or "uuid_ns_x500";

    public static bool Lacks(string name) => Missing.Contains(name);

    /// <summary>Call this after the other lists, because some of these functions build on theirs.</summary>
    public static void Add(FunctionBuilder builder) => builder.AddAll(
        FunctionOrigin.Extension, TrigramFunctions.Add, UuidFunctions.Add, CryptoFunctions.Add, PgpFunctions.Add, CitextFunctions.Add,
        HstoreFunctions.Add, LtreeFunctions.Add, IntArrayFunctions.Add, FuzzyMatchFunctions.Add, Unaccent.Add, NormalRandom.Add);

    /// <inheritdoc cref="Add"/>
    public static void AddOperators(FunctionBuilder builder) => builder.AddAll(
        FunctionOrigin.Extension, TrigramFunctions.AddOperators, CitextFunctions.AddOperators, HstoreFunctions.AddOperators,
        LtreeFunctions.AddOperators, IntArrayFunctions.AddOperators);

    public static void AddPrefix(FunctionBuilder builder) =>
        builder.AddAll(FunctionOrigin.Extension, HstoreFunctions.AddPrefix, IntArrayFunctions.AddPrefix);

    public static IEnumerable<Cast> Casts() => CitextFunctions.Casts().Concat(HstoreFunctions.Casts());

    /// <summary>The elements of an array without NULLs; 22004.</summary>
    public static Datum[] Elements(Datum array) => Array.Exists(array.AsArray.Elements, element => element.IsNull)
        ? throw new DbException(SqlStates.NullValueNotAllowed, "array must not contain nulls")
        : array.AsArray.Elements;
}
