namespace Picodata.Sql.Parsing;

/// <summary>PARTITION BY.</summary>
/// <param name="Method">As it was written, in lower case.</param>
public sealed record PartitionByClause(string Method, IReadOnlyList<IndexItem> Keys) : SyntaxNode;

/// <summary>How a bound says which rows are a partition's. The letters are stored, and are those of pg_partitioned_table.partstrat.</summary>
public enum BoundKind : byte
{
    Default = (byte)'d',
    Hash = (byte)'h',
    List = (byte)'l',
    Range = (byte)'r',
}

/// <summary>FOR VALUES, or DEFAULT. MINVALUE and MAXVALUE are read as names of columns.</summary>
/// <param name="Values">Those of IN, or of FROM.</param>
public sealed record BoundClause(BoundKind Kind, IReadOnlyList<Expr> Values, IReadOnlyList<Expr> To, int Modulus = 0, int Remainder = 0) : SyntaxNode;

/// <summary>PARTITION OF.</summary>
public sealed record PartitionOfClause(ObjectName Parent, BoundClause Bound);

/// <summary>ATTACH PARTITION.</summary>
/// <param name="Bound">Null for an index.</param>
public sealed record AttachAction(ObjectName Partition, BoundClause? Bound) : AlterAction;

/// <summary>DETACH PARTITION.</summary>
public sealed record DetachAction(ObjectName Partition, bool IsConcurrent) : AlterAction;
