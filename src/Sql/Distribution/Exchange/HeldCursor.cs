using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// A fragment's cursor with one row, which holds something until it is disposed of. Whoever pages its rows ends the first page behind that row,
/// and so keeps the cursor open.
/// </summary>
public abstract class HeldCursor : IndexCursor;
