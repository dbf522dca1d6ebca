namespace Picodata.Sql.Plans;

/// <summary>The distribution key of all rows that a fragment gives. The fragment runs only at that key's place.</summary>
/// <param name="Parameters">For each column of the table's distribution key, the position of its value among the fragment's.</param>
internal sealed record FragmentKey(TableDef Table, int[] Parameters);
