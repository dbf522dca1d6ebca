using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;

namespace Picodata.Sql;

/// <summary>
/// Keeps large objects in two ordinary tables of their database, so that replication, sharding and every restore carry them.
/// The caller has entered <see cref="BuiltInRoutines.LargeObjects"/>, and checks the rights.
///
/// 1. A page may be short or missing. The bytes that it lacks are zero, up to the end of the object's last page.
/// 2. A writer first locks the object's entry, so the pages need no locks.
/// </summary>
internal sealed class LargeObjectTables(IRoutineSession session)
{
    private const int PageBytes = 8192, PagesOfQuery = 128;

    private const string Objects = LargeObjectEntry.Schema + "." + LargeObjectEntry.Table, Pages = LargeObjectEntry.Schema + ".pages",
        Oids = LargeObjectEntry.Schema + ".oids";

    private const string Definitions = $"""
        CREATE SCHEMA IF NOT EXISTS {LargeObjectEntry.Schema};
        CREATE SEQUENCE IF NOT EXISTS {Oids} MINVALUE 100000 MAXVALUE 4294967295 CYCLE;
        CREATE TABLE IF NOT EXISTS {Pages} (oid int8, page int8, data bytea NOT NULL, PRIMARY KEY (oid, page)) DISTRIBUTED BY (oid);
        CREATE TABLE IF NOT EXISTS {Objects} (oid int8 PRIMARY KEY, owner int8 NOT NULL, readers int8[] NOT NULL, writers int8[] NOT NULL)
        DISTRIBUTED GLOBALLY
        """;

    private readonly Dictionary<string, PlannedStatement> planned = [];

    public bool Exist => LargeObjectEntry.TableIn(session.Catalog.Catalog) is not null;

    public void Create()
    {
        foreach (Statement statement in SqlParser.ParseScript(Definitions))
        {
            session.Run(
                Plan(statement is CreateSchemaStatement schema ? schema with { IsReserved = true } : statement, Definitions), [], 0);
        }
    }

    public uint NextOid() => (uint)Run($"SELECT nextval('{Oids}')")[0][0].AsInt;

    /// <summary>False if the oid is in use.</summary>
    public bool TryAdd(uint oid, uint owner)
    {
        if (Run($"INSERT INTO {Objects} VALUES ($1, $2, '{{}}', '{{}}') ON CONFLICT DO NOTHING RETURNING oid", oid, owner) is [])
        {
            return false;
        }

        // An unlink under REPEATABLE READ can leave pages, and so can the refill of a lost replicaset.
        Run($"DELETE FROM {Pages} WHERE oid = $1", oid);
        return true;
    }

    public LargeObjectEntry? Find(uint oid, bool locks) =>
        Exist && Run($"SELECT * FROM {Objects} WHERE oid = $1{(locks ? " FOR UPDATE" : "")}", oid) is [var row]
            ? LargeObjectEntry.Of(row)
            : null;

    public void Change(LargeObjectEntry entry) => Run(
        $"UPDATE {Objects} SET owner = $2, readers = $3::text::int8[], writers = $4::text::int8[] WHERE oid = $1",
        [Datum.Int(entry.Oid), Datum.Int(entry.Owner), List(entry.Readers), List(entry.Writers)]);

    public void Delete(uint oid)
    {
        Run($"DELETE FROM {Pages} WHERE oid = $1", oid);
        Run($"DELETE FROM {Objects} WHERE oid = $1", oid);
    }

    public long Size(uint oid) =>
        Run($"SELECT page, length(data) FROM {Pages} WHERE oid = $1 ORDER BY page DESC LIMIT 1", oid) is [[var page, var length]]
            ? (page.AsInt * PageBytes) + length.AsInt
            : 0;

    public byte[] Read(uint oid, long offset, long length)
    {
        length = Math.Clamp(Size(oid) - offset, 0, length);
        LargeText.Require(length / sizeof(char));
        byte[] result = new byte[length];
        for (long first = offset / PageBytes, last = (offset + length - 1) / PageBytes; length > 0 && first <= last; first += PagesOfQuery)
        {
            foreach (Datum[] row in Run(
                $"SELECT page, data FROM {Pages} WHERE oid = $1 AND page BETWEEN $2 AND $3", oid, first,
                Math.Min(last, first + PagesOfQuery - 1)))
            {
                Overlay(result, offset, row[1].AsBytes, row[0].AsInt * PageBytes);
            }
        }

        return result;
    }

    public void Write(uint oid, long offset, ReadOnlySpan<byte> data)
    {
        for (long page = offset / PageBytes, end = offset + data.Length; !data.IsEmpty && page * PageBytes < end; page++)
        {
            long start = page * PageBytes;
            byte[] old = offset <= start && start + PageBytes <= end ? [] : PageOf(oid, page);
            byte[] changed = new byte[Math.Max(old.Length, Math.Min(PageBytes, end - start))];
            old.CopyTo(changed, 0);
            Overlay(changed, start, data, offset);
            Put(oid, page, changed);
        }
    }

    public void Truncate(uint oid, long length)
    {
        long page = length / PageBytes;
        byte[] last = PageOf(oid, page);
        Array.Resize(ref last, (int)(length % PageBytes));
        Run($"DELETE FROM {Pages} WHERE oid = $1 AND page > $2", oid, page);
        Put(oid, page, last);
    }

    /// <summary>Copies the bytes that two ranges of an object have in common.</summary>
    private static void Overlay(Span<byte> target, long targetOffset, ReadOnlySpan<byte> source, long sourceOffset)
    {
        (long from, long to) = (Math.Max(targetOffset, sourceOffset), Math.Min(targetOffset + target.Length, sourceOffset + source.Length));
        if (from < to)
        {
            source.Slice((int)(from - sourceOffset), (int)(to - from)).CopyTo(target[(int)(from - targetOffset)..]);
        }
    }

    private static Datum List(IEnumerable<uint> ids) => Datum.Text($"{{{string.Join(',', ids)}}}");

    private static PlannedStatement Plan(Statement statement, string sql) =>
        new(statement, [], null) { Variables = new VariableBindings(null, [], 0, NameConflict.Error) { Source = sql } };

    private byte[] PageOf(uint oid, long page) =>
        Run($"SELECT data FROM {Pages} WHERE oid = $1 AND page = $2", oid, page) is [[var data]] ? data.AsBytes.ToArray() : [];

    private void Put(uint oid, long page, byte[] data) => Run(
        $"INSERT INTO {Pages} VALUES ($1, $2, $3) ON CONFLICT (oid, page) DO UPDATE SET data = excluded.data",
        [Datum.Int(oid), Datum.Int(page), Datum.Bytes(data)]);

    private IReadOnlyList<Datum[]> Run(string sql, params long[] numbers) =>
        Run(sql, Array.ConvertAll(numbers, number => Datum.Int(number)));

    private IReadOnlyList<Datum[]> Run(string sql, Datum[] values)
    {
        if (!planned.TryGetValue(sql, out PlannedStatement? statement))
        {
            SqlType?[] types = [.. values.Select(value => value.Kind switch
            {
                DatumKind.Int => SqlType.Int8,
                DatumKind.Bytes => SqlType.Bytea,
                _ => SqlType.Text,
            })];
            planned[sql] = statement = new PlannedStatement(SqlParser.ParseStatement(sql), types, null);
        }

        return session.Run(statement, values, long.MaxValue).Rows;
    }
}
