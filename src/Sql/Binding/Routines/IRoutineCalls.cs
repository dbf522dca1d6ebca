using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Runs the stored functions that the expressions of a session call.</summary>
internal interface IRoutineCalls
{
    /// <summary>Calls a function or procedure. One that has outputs returns their value, or the record of them.</summary>
    /// <param name="arguments">One for each input, in their order.</param>
    Datum Call(CalledFunction called, ReadOnlySpan<Datum> arguments);

    /// <summary>The rows of a function that returns a set. All are computed before the first is returned.</summary>
    IEnumerable<Datum[]> Rows(CalledFunction called, Datum[] arguments);

    /// <summary>Takes the rights and settings of a function until the result is disposed of; 42501 if it may not be executed.</summary>
    IDisposable Enter(StoredFunction function);
}
