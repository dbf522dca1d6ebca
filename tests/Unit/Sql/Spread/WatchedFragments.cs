using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Counts the instances that make rows of fragments at this moment.</summary>
internal sealed class WatchedFragments(IFragments inner, Action<int> count) : IFragments
{
    public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel)
    {
        IndexCursor rows = inner.Open(transaction, fragment, cancel);
        return rows is HeldCursor ? rows : new Watched(rows, count);
    }

    public ValueTask<bool> ComputeAsync(Func<bool> read) => inner.ComputeAsync(read);

    private sealed class Watched(IndexCursor rows, Action<int> count) : IndexCursor
    {
        public override ReadOnlySpan<byte> Current => rows.Current;

        public override bool MoveNext()
        {
            count(1);
            try
            {
                return rows.MoveNext();
            }
            finally
            {
                count(-1);
            }
        }

        public override void Dispose() => rows.Dispose();
    }
}
