using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>A branch's views, and its calls for cuts (docs/internals/cuts.md).</summary>
public sealed partial class Branch
{
    /// <summary>The cut that this branch holds and opens for others.</summary>
    private PlaceCut? held;

    private BranchCut? image;

    public PartOptions Parts { get; init; } = new();

    private BranchCut Image => image ?? throw new InvalidDataException("a call that needs an image, without one");

    public async ValueTask<bool> TryBeginStatementAsync(long cut, ReadScope scope, CancellationToken cancel)
    {
        await BeginStatementAsync(opensView: false, cancel).ConfigureAwait(false);
        return cut == NoCut.Alone
            ? await reign.Questions.TryOpenViewAsync(scope, transaction, cancel).ConfigureAwait(false)
            : await TryUseAsync(cut, scope, transaction.RenewView).ConfigureAwait(false);
    }

    public ValueTask<HoldAnswer> HoldAsync(long cut, TimeSpan length, CancellationToken cancel)
    {
        held?.Dispose();
        held = new PlaceCut(reign, cut, length, Direct?.Lease);
        return held.AnswerHoldAsync(cancel);
    }

    public ValueTask<OpenAnswer> OpenCutAsync(OpenOrder order, CancellationToken cancel) =>
        (held ?? throw new InvalidDataException("OPEN without HOLD")).OpenAsync(order, cancel);

    public async ValueTask<long?> OpenImageAsync(long cut, CancellationToken cancel)
    {
        statement = cancel;
        await TryUseAsync(cut, default, view => image = new BranchCut(database, view.OpenImage(), Parts)).ConfigureAwait(false);
        return image?.Activity;
    }

    public ValueTask ExportViewAsync(long cut)
    {
        reign.Cuts.Export(cut, transaction, database.ShareView(transaction));
        return default;
    }

    public ValueTask<CutPosition> ConfirmCutAsync() => Image.ConfirmAsync(statement);

    public ValueTask<ReadOnlyMemory<byte>> MakePartAsync(ReadOnlyMemory<byte> order, CancellationToken stop) =>
        Image.NextAsync(order, statement, stop);

    public async ValueTask<LogProgress> ProgressAsync()
    {
        await (transaction.Ticket == 0 ? default : reign.WaitUndeposedAsync(statement)).ConfigureAwait(false);
        return new LogProgress(database.Activity, Parts.ArchivedLsn());
    }

    private async ValueTask<bool> TryUseAsync(long cut, ReadScope scope, Action<SharedView> use)
    {
        if (reign.Cuts.Find(cut) is { } open)
        {
            return await open.TryUseAsync(scope, use, statement).ConfigureAwait(false);
        }

        if (reign.Cuts.TryUseExported(cut, use))
        {
            return true;
        }

        // The cut may be at this primary's successor.
        await reign.WaitUndeposedAsync(statement).ConfigureAwait(false);
        return false;
    }

    private ValueTask EndCutAsync()
    {
        held?.Dispose();
        if (transaction.KeepsView)
        {
            reign.Cuts.Withdraw(transaction);
        }

        (BranchCut? over, image, held) = (image, null, null);
        return over?.DisposeAsync() ?? default;
    }

    /// <summary>Does nothing when there is a view. Otherwise waits until no prepared part writes the scope, and opens one.</summary>
    /// <param name="isGated">The home's gate orders the view against the home's own parts.</param>
    private ValueTask OpenViewAsync(ReadScope scope, bool isGated = false) =>
        transaction.HasView ? default : reign.Questions.OpenViewAsync(scope, transaction, isGated, statement);

    /// <summary>Before the newest version of a row is read without its lock: applies the parts that are decided.</summary>
    private ValueTask CatchUpAsync(uint spaceId) =>
        reign.Questions.CatchUpAsync(reign.Parts.FindAll(part => part.Buckets.Touches(new ReadScope(spaceId))), statement);
}
