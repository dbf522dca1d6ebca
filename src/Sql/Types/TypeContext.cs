using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>Names of catalog objects for regclass, regtype, regproc and regnamespace. Implemented by the catalog.</summary>
public interface IObjectNames
{
    /// <summary>Oid of the relation with this name (quoted and qualified as a user writes it), or null.</summary>
    uint? FindRelation(string name);

    /// <summary>The relation's name, quoted and qualified as needed, or null when there is none with this oid.</summary>
    string? RelationName(uint oid);

    /// <summary>Oid of the schema, or null.</summary>
    uint? FindNamespace(string name);

    /// <summary>The schema's name, quoted as needed, or null.</summary>
    string? NamespaceName(uint oid);
}

/// <summary>bytea_output.</summary>
public enum ByteaOutput { Hex, Escape }

/// <summary>Order of day, month, year in ambiguous dates (second half of DateStyle).</summary>
public enum DateOrder { Mdy, Dmy, Ymd }

/// <summary>The setting IntervalStyle.</summary>
public enum IntervalStyle { Postgres, PostgresVerbose, SqlStandard, Iso8601 }

/// <summary>Session settings that text forms of values depend on. Changed by SET; read on every value.</summary>
public sealed class TypeContext
{
    private long? transactionStart;

    /// <summary>Settings of a new session in UTC, for tests and for work outside of sessions.</summary>
    public static readonly TypeContext Default = new();

    public SessionTimeZone TimeZone { get; set; } = SessionTimeZone.Utc;

    public DateOrder DateOrder { get; set; } = DateOrder.Mdy;

    public ByteaOutput ByteaOutput { get; set; } = ByteaOutput.Hex;

    public DateStyle DateStyle { get; set; }

    public IntervalStyle IntervalStyle { get; set; }

    /// <summary>1 or more: shortest text that reads back; 0 or less: 15 (float4: 6) significant digits plus this number.</summary>
    public int ExtraFloatDigits { get; set; } = 1;

    internal TrigramThresholds TrigramThresholds { get; set; } = TrigramThresholds.Default;

    internal SqlRules Rules { get; set; }

    /// <summary>Of all text on the connection. Codecs apply it to text inside of binary forms; their text forms are UTF-8.</summary>
    public ClientEncoding Encoding { get; set; } = ClientEncoding.Utf8;

    /// <summary>Catalog for reg* types; null where none is at hand (then only numbers are read and printed).</summary>
    public IObjectNames? Names { get; set; }

    /// <summary>Start of the transaction, microseconds since 2000-01-01 UTC: what 'now', 'today' and years of two digits refer to.</summary>
    public long TransactionTimestamp
    {
        get
        {
            WasTimeRead = true;
            return transactionStart ?? Clock?.Invoke() ?? 0;
        }
        set => transactionStart = value;
    }

    /// <summary>Gives the time between transactions. Literals and parameters are read before their transaction begins.</summary>
    internal Func<long>? Clock { get; set; }

    /// <summary>Set by each read of <see cref="TransactionTimestamp"/>.</summary>
    internal bool WasTimeRead { get; set; }

    internal void EndTransaction() => transactionStart = null;

    /// <summary>Local day of the transaction's start, in days since 2000-01-01.</summary>
    internal int Today => Calendar.Split(TimeZone.ToLocal(TransactionTimestamp)).Days;

    /// <summary>For dates in JSON, which are in the ISO style whatever the session's is.</summary>
    internal TypeContext WithIsoDates() => DateStyle == DateStyle.Iso ? this : new TypeContext { TimeZone = TimeZone };
}
