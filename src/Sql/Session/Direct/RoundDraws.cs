using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Draws the values of sequences for the round of a rented session (docs/internals/leases.md#sequences).</summary>
internal sealed class RoundDraws(EvaluationContext evaluation)
{
    /// <summary>The reply carries so many runs of values, so that a repetition at the home leaves no gap.</summary>
    private const int MostListed = 1024;

    /// <summary>By sequence: the unused values that were drawn together, and the number that the statement still needs.</summary>
    private readonly Dictionary<uint, (DrawnValue Left, int Needed)> many = [];

    private IDirectRows? rows;

    /// <summary>The running statement's <see cref="CountedDraws.OfEachRow"/>.</summary>
    private uint[] ofEachRow = [];

    /// <summary>The value that the client's instance has drawn for a key, until it is used.</summary>
    private DrawnValue? key;

    /// <summary>A value that was drawn here before its call of nextval.</summary>
    private DrawnValue? ahead;

    /// <summary>How many more values the running statement may draw that cost a round trip each.</summary>
    private int tripsLeft;

    /// <summary>The values that the round has used here, whatever its outcome. The last ones of all sequences are in order.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <summary>True when the round has drawn a value here. Running it again anywhere but at the home would leave a gap.</summary>
    public bool HasOwn { get; private set; }

    /// <inheritdoc cref="ISequenceAccess.WantsRowCount"/>
    public bool WantsRowCount => ofEachRow.Length > 0;

    /// <summary>Returns null when the home gives no value.</summary>
    public static async ValueTask<DrawnValue?> DrawAsync(IDirectRows rows, SequenceDef sequence, int most = 1) =>
        await rows.DrawAsync(sequence.SequenceId, most).ConfigureAwait(false) is var (range, version)
            ? new DrawnValue(sequence.Oid, range.Skip(range.Count - 1).Next, version, range.Version, range.Count)
            : null;

    /// <param name="ofKey">As <see cref="RoundTerms.Drawn"/>.</param>
    public void Begin(IDirectRows? source, DrawnValue? ofKey) => (rows, key, tripsLeft) = (source, ofKey, KeyedPlan.MostDraws);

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
        (rows, key, ahead, ofEachRow, HasOwn) = (null, null, null, [], false);
        many.Clear();
        Drawn.Clear();
    }

    /// <summary>The value that a plan's key is going to get from its sequence; null when that is not known.</summary>
    public long? DrawnFor(KeyedPlan keyed) => key is { } given && given.SequenceOid == keyed.SequenceOid ? given.Value : null;

    /// <summary>Runs nextval. It may block for a round trip to the home.</summary>
    public long Draw(SequenceDef sequence)
    {
        if (key is { } given && given.SequenceOid == sequence.Oid)
        {
            key = null;
            return Use(given, sequence).Value;
        }

        if (ahead is { } early && early.SequenceOid == sequence.Oid)
        {
            ahead = null;
            return early.Value;
        }

        bool isExpected = many.TryGetValue(sequence.Oid, out (DrawnValue Left, int Needed) own);

        // A statement that fails loses all that it has drawn, so a small one draws as a session does.
        DrawnValue left = own.Left.Count > 0
            ? own.Left
            : DrawNextAsync(sequence, own.Needed > KeyedPlan.MostDraws ? own.Needed : 1).AsTask().GetAwaiter().GetResult();
        if (isExpected)
        {
            many[sequence.Oid] = (left with { Count = left.Count - 1 }, own.Needed - 1);
        }

        return Use(left with { Value = left.FirstBy(sequence.Increment), Count = 1 }, sequence).Value;
    }

    /// <summary>Draws the value that the next <see cref="Draw"/> returns, without blocking a thread.</summary>
    public async ValueTask DrawAheadAsync(SequenceDef sequence) =>
        ahead = Use(await DrawNextAsync(sequence, 1).ConfigureAwait(false), sequence);

    /// <summary>What takes the place of <see cref="DirectDraws.Pending"/>. After a refusal it is empty unless that has to change.</summary>
    /// <param name="isRepeated">The round was taken back, so its repetition also gets the values that it has not reached.</param>
    public DrawnValue[] ForReply(bool isRepeated) => !isRepeated ? [.. Drawn]
        : !HasOwn ? []
        : [.. Drawn.Prepend(key ?? default).Concat(many.Values.Select(own => own.Left)).Where(run => run.Count > 0)];

    /// <summary>Drops unused values. A statement may have waited for a lock since, and would store them after higher ones.</summary>
    /// <param name="calls">The sequence of each call.</param>
    private void Expect(uint[] calls, int times)
    {
        many.Clear();
        foreach (uint oid in calls)
        {
            many[oid] = (default, many.GetValueOrDefault(oid).Needed + times);
        }
    }

    private async ValueTask<DrawnValue> DrawNextAsync(SequenceDef sequence, int most)
    {
        DrawnValue? value = rows is not null && (!KeyedPlan.AsksOften(sequence) || tripsLeft-- > 0)
            ? await DrawAsync(rows, sequence, most).ConfigureAwait(false)
            : null;
        HasOwn |= value is not null;
        return value ?? throw evaluation.LeaveToHome();
    }

    /// <summary>Puts a value at the end of <see cref="Drawn"/>, together with the run that it continues.</summary>
    private DrawnValue Use(DrawnValue one, SequenceDef sequence)
    {
        int at = Drawn.Count - 1;
        while (at >= 0 && Drawn[at].SequenceOid != one.SequenceOid)
        {
            at--;
        }

        int before = 0;
        if (at >= 0 && Drawn[at] with { Count = 1 } == one with { Value = unchecked(one.Value - sequence.Increment) })
        {
            before = Drawn[at].Count;
            Drawn.RemoveAt(at);
        }
        else if (Drawn.Count >= MostListed)
        {
            DrawnValue[] last = [.. Drawn.AsEnumerable().Reverse().DistinctBy(drawn => drawn.SequenceOid).Reverse()];
            evaluation.RequireHome(when: last.Length == Drawn.Count);
            Drawn.Clear();
            Drawn.AddRange(last);
        }

        Drawn.Add(one with { Count = before + 1 });
        return one;
    }
}
