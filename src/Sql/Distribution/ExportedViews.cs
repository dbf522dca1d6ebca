namespace Picodata.Sql;

/// <summary>The views that a transaction has exported at other replicasets.</summary>
/// <param name="Cut">Names them there, as a number names the views of a cut.</param>
/// <param name="Ready">Ends when all owners offer them.</param>
public sealed record ExportedViews(long Cut, IReadOnlyList<string> Owners, Task Ready);
