using Picodata.Core;

namespace Picodata.Sql;

/// <summary>The rows that other replicasets have sent for a running fragment.</summary>
internal interface IReceivedRows
{
    /// <param name="number">The number of the exchange in the fragment's plan, from 0.</param>
    IEnumerable<Datum[]> Rows(int number, CancellationToken cancel);
}
