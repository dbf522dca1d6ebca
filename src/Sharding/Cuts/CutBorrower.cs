using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// Asks the home's <see cref="CutDesk"/> for cuts, one at a time. Each serves all of an owner's readers that were waiting before the
/// request was sent. So the home's cost for each reader falls as the load rises. Thread-safe.
/// </summary>
/// <param name="life">The home ends a cut that is not returned within this time.</param>
internal sealed class CutBorrower(PartWire wire, TimeSpan life)
{
    private readonly CutQueue queue = new();

    /// <summary>Returns null when the home gives no cut with all these owners.</summary>
    /// <param name="deciders">Further replicasets that the cut includes unless they are silent.</param>
    public Task<IMoment?> BorrowAsync(string[] owners, string[] deciders, CancellationToken cancel) =>
        queue.WaitAsync(new CutReader(owners, deciders, ViewUses.None), AskAsync, cancel);

    private async Task AskAsync()
    {
        List<CutReader> readers;
        do
        {
            readers = queue.Take();
            try
            {
                await LendAsync(readers).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                readers.ForEach(reader => reader.Answer.TrySetException(failure));
            }
        }
        while (!queue.TryFinish(readers));
    }

    private async Task LendAsync(List<CutReader> readers)
    {
        MsgPackWriter arguments = PartWire.Begin(PartCall.LendCut, 3);
        arguments.WriteTexts([.. readers.SelectMany(reader => reader.Owners).Distinct()]);
        arguments.WriteTexts([.. readers.SelectMany(reader => reader.Deciders).Distinct()]);
        arguments.WriteInt64((long)life.TotalMicroseconds);
        BorrowedCut? cut = await wire.CallAsync(PartNote.Home, arguments).ConfigureAwait(false) is { } answer
            ? new BorrowedCut(wire, answer.Span, readers.Count)
            : null;
        readers.ForEach(reader => reader.Give(cut?.Share()));
    }
}
