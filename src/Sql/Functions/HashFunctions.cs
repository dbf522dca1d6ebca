using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary><c>hashtext</c>, its relatives and <c>sha224</c>. Applications use them for the keys of advisory locks.</summary>
internal static class HashFunctions
{
    private static readonly (string Name, SqlType Type)[] Hashed =
        [("hashtext", SqlType.Text), ("hashint4", SqlType.Int4), ("hashint8", SqlType.Int8)];

    public static void Add(FunctionBuilder builder)
    {
        builder.Unary("sha224", SqlType.Bytea, SqlType.Bytea, data => Datum.Bytes(CryptoFunctions.Sha224(data.AsBytes)));
        foreach ((string name, SqlType type) in Hashed)
        {
            builder.Unary(name, type, SqlType.Int4, value => Datum.Int(unchecked((int)PostgresHash.Of(value, seed: 0))));
            builder.Binary(name + "extended", type, SqlType.Int8, SqlType.Int8, (value, seed) =>
                Datum.Int(unchecked((long)PostgresHash.Of(value, (ulong)seed.AsInt))));
        }
    }
}
