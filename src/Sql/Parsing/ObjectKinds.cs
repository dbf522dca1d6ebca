namespace Picodata.Sql.Parsing;

/// <summary>The kind of object that a statement names.</summary>
public enum ObjectKind
{
    Table, Index, View, MaterializedView, Sequence, Schema, Procedure, Function, User, Role, Database, Type, Domain, Extension, Trigger,
    Constraint, Column, Tablespace, Routine, Aggregate, Operator, Cast,
}

/// <summary>The words for kinds of objects in CREATE, ALTER, DROP and COMMENT, and the words that are refused there.</summary>
internal static class ObjectKinds
{
    /// <summary>Kinds that are named with the types of their arguments. They share ALTER, DROP and COMMENT.</summary>
    public static IReadOnlyList<(string Word, ObjectKind Kind)> Routines { get; } =
    [
        ("function", ObjectKind.Function), ("procedure", ObjectKind.Procedure), ("routine", ObjectKind.Routine),
        ("aggregate", ObjectKind.Aggregate),
    ];

    /// <summary>The kinds of DROP that have one word, which is no keyword.</summary>
    public static IReadOnlyList<(string Word, ObjectKind Kind)> Words { get; } =
    [
        ("index", ObjectKind.Index), ("view", ObjectKind.View), ("sequence", ObjectKind.Sequence), ("schema", ObjectKind.Schema),
        ("role", ObjectKind.Role), ("database", ObjectKind.Database), ("type", ObjectKind.Type), ("domain", ObjectKind.Domain),
        ("extension", ObjectKind.Extension), ("tablespace", ObjectKind.Tablespace), .. Routines,
    ];

    /// <summary>No such object can exist, so DROP IF EXISTS succeeds.</summary>
    public static IReadOnlyList<string> Absent { get; } =
    [
        "access method", "collation", "conversion", "event trigger", "foreign data wrapper",
        "foreign table", "language", "operator class", "operator family", "publication", "rule",
        "server", "statistics", "subscription", "tablespace", "text search configuration", "text search dictionary",
        "text search parser", "text search template",
    ];

    /// <summary>CREATE with one of these words is refused with 0A000.</summary>
    public static IReadOnlyList<string> NotCreated { get; } =
    [
        "rule", "operator", "collation", "tablespace", "server", "publication", "subscription",
        "language", "statistics", "event", "foreign", "text", "access", "conversion",
    ];

    /// <summary>The same for ALTER.</summary>
    public static IReadOnlyList<string> NotAltered { get; } =
    [
        "extension", "publication", "subscription", "collation", "tablespace", "language",
        "operator", "foreign", "server", "statistics", "event",
    ];

    /// <summary>The same for DROP.</summary>
    public static IReadOnlyList<string> NotDropped { get; } =
    [
        "rule", "operator", "collation", "server", "publication", "subscription", "language", "statistics",
        "event", "foreign", "text", "access", "conversion", "transform",
    ];

    /// <summary>Null for a word that names no kind of routine.</summary>
    public static ObjectKind? Routine(string word) =>
        Routines.Where(routine => routine.Word == word).Select(routine => (ObjectKind?)routine.Kind).FirstOrDefault();

    /// <summary>The kind as a statement names it, in lower case.</summary>
    public static string Word(this ObjectKind kind) =>
        kind == ObjectKind.MaterializedView ? "materialized view" : kind.ToString().ToLowerInvariant();

    public static bool IsNotation(this ObjectKind kind) => kind is ObjectKind.Operator or ObjectKind.Cast;

    public static bool IsRoutine(this ObjectKind kind) => Routines.Any(routine => routine.Kind == kind);
}
