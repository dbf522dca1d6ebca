using Picodata.Sql.Functions;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Draws the values of sequences for the round of a rented session (docs/internals/leases.md#sequences).</summary>
internal sealed class RoundDraws(EvaluationContext evaluation)
{
    /// <summary>The reply carries so many values, so that a repetition at the home leaves no gap.</summary>
    private const int MostListed = 1024;

    /// <summary>By sequence: the unused values that were drawn together, and the number that the statement still needs.</summary>
    private readonly Dictionary<uint, (SequenceRange Left, int Needed)> many = [];

    private IDirectRows? rows;

    /// <summary>The running statement's <see cref="CountedDraws.OfEachRow"/>.</summary>
    private uint[] ofEachRow = [];

    /// <summary>A value that was drawn before its call of nextval.</summary>
    private DrawnValue? ahead;

    /// <summary>How many more values the running statement may draw that cost a round trip each.</summary>
    private int tripsLeft;

    /// <summary>The values that the round has drawn here, whatever its outcome. It always has the last one of each sequence.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <inheritdoc cref="ISequenceAccess.WantsRowCount"/>
    public bool WantsRowCount => ofEachRow.Length > 0;

    /// <summary>Returns null when the home gives no value.</summary>
    public static async ValueTask<DrawnValue?> DrawAsync(IDirectRows rows, SequenceDef sequence, int most = 1) =>
        await rows.DrawAsync(sequence.SequenceId, most).ConfigureAwait(false) is var (range, version)
            ? new DrawnValue(sequence.Oid, range.Skip(range.Count - 1).Next, version, range.Version, range.Count)
            : null;

    public void Begin(RoundTerms terms) => (rows, ahead, tripsLeft) = (terms.Ticket?.Rows, terms.Drawn, KeyedPlan.MostDraws);

    /// <summary>Also for a statement of a function, because each of these would cost round trips at the home too.</summary>
    public void BeginStatement(CountedDraws counted)
    {
        (tripsLeft, ofEachRow) = (KeyedPlan.MostDraws, counted.OfEachRow);
        Expect(counted.Listed, times: 1);
    }

    /// <inheritdoc cref="ISequenceAccess.ExpectRows"/>
    public void ExpectRows(int count) => Expect(ofEachRow, count);

    public void End()
    {
        (rows, ahead, ofEachRow) = (null, null, []);
        many.Clear();
        Drawn.Clear();
    }

    /// <summary>The value that a plan's key is going to get from its sequence; null when that is not known.</summary>
    public long? DrawnFor(KeyedPlan keyed) => ahead is { } key && key.SequenceOid == keyed.SequenceOid ? key.Value : null;

    /// <summary>Runs nextval. It may block for a round trip to the home.</summary>
    public long Draw(SequenceDef sequence)
    {
        if (ahead is { } key && key.SequenceOid == sequence.Oid)
        {
            ahead = null;
            return key.Value;
        }

        (SequenceRange left, int needed) = many.GetValueOrDefault(sequence.Oid);
        if (left.Count == 0)
        {
            // A statement that fails loses all that it has drawn, so a small one draws as a session does.
            DrawnValue last = DrawNextAsync(sequence, needed > KeyedPlan.MostDraws ? needed : 1).AsTask().GetAwaiter().GetResult();
            left = new SequenceRange(sequence.SequenceId, last.Value, sequence.Increment, 1, last.RangeVersion).Skip(1 - last.Count);
        }

        if (many.ContainsKey(sequence.Oid))
        {
            many[sequence.Oid] = (left.Skip(1), needed - 1);
        }

        return left.Next;
    }

    /// <summary>Draws the value that the next <see cref="Draw"/> returns, without blocking a thread.</summary>
    public async ValueTask DrawAheadAsync(SequenceDef sequence) => ahead = await DrawNextAsync(sequence, 1).ConfigureAwait(false);

    /// <summary>Replaces what was expected. Unused values stay, because a statement runs again after it has waited for a lock.</summary>
    /// <param name="calls">The sequence of each call.</param>
    private void Expect(uint[] calls, int times)
    {
        foreach (uint oid in many.Count == 0 ? [] : (uint[])[.. many.Keys])
        {
            many[oid] = (many[oid].Left, 0);
        }

        foreach (uint oid in calls)
        {
            (SequenceRange left, int needed) = many.GetValueOrDefault(oid);
            many[oid] = (left, needed + times);
        }
    }

    private async ValueTask<DrawnValue> DrawNextAsync(SequenceDef sequence, int most)
    {
        DrawnValue? value = rows is not null && (!KeyedPlan.AsksOften(sequence) || tripsLeft-- > 0)
            ? await DrawAsync(rows, sequence, most).ConfigureAwait(false)
            : null;
        evaluation.RequireHome(when: value is null);
        if (Drawn.Count >= MostListed)
        {
            DrawnValue[] last = [.. Drawn.AsEnumerable().Reverse().DistinctBy(drawn => drawn.SequenceOid).Reverse()];
            evaluation.RequireHome(when: last.Length == Drawn.Count);
            Drawn.Clear();
            Drawn.AddRange(last);
        }

        Drawn.Add(value!.Value);
        return value.Value;
    }
}
