namespace Picodata.Sql.Parsing;

/// <summary>Which statements a policy is about.</summary>
public enum PolicyCommand : byte { All, Select, Insert, Update, Delete }
