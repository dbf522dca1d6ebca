namespace Picodata.Sql;

/// <summary>What a name in a text stands for.</summary>
internal enum NameKind { Relation, Function, Type, Operator }
