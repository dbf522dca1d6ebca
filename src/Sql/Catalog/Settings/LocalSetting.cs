namespace Picodata.Sql;

/// <summary>The result of a SET LOCAL, with its value in stored form.</summary>
public readonly record struct LocalSetting(string Name, string Value);
