using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Draws the values of sequences for the round of a rented session (docs/internals/leases.md#sequences).</summary>
internal sealed class RoundDraws(EvaluationContext evaluation)
{
    /// <summary>The reply carries so many values, so that a repetition at the home leaves no gap.</summary>
    private const int MostListed = 1024;

    private IDirectRows? rows;

    /// <summary>A value that was drawn before its call of nextval.</summary>
    private DrawnValue? ahead;

    /// <summary>How many more values the running statement may draw that cost a round trip each.</summary>
    private int tripsLeft;

    /// <summary>The values that the round has drawn here, whatever its outcome. It always has the last one of each sequence.</summary>
    public List<DrawnValue> Drawn { get; } = [];

    /// <summary>Returns null when the home gives no value.</summary>
    public static async ValueTask<DrawnValue?> DrawAsync(IDirectRows rows, SequenceDef sequence) =>
        await rows.DrawAsync(sequence.SequenceId).ConfigureAwait(false) is var (value, version)
            ? new DrawnValue(sequence.Oid, value.Next, version, value.Version)
            : null;

    public void Begin(RoundTerms terms) => (rows, ahead, tripsLeft) = (terms.Ticket?.Rows, terms.Drawn, KeyedPlan.MostDraws);

    /// <summary>Also for a statement of a function, because each of these would cost round trips at the home too.</summary>
    public void BeginStatement() => tripsLeft = KeyedPlan.MostDraws;

    public void End()
    {
        (rows, ahead) = (null, null);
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

        return DrawNextAsync(sequence).AsTask().GetAwaiter().GetResult().Value;
    }

    /// <summary>Draws the value that the next <see cref="Draw"/> returns, without blocking a thread.</summary>
    public async ValueTask DrawAheadAsync(SequenceDef sequence) => ahead = await DrawNextAsync(sequence).ConfigureAwait(false);

    private async ValueTask<DrawnValue> DrawNextAsync(SequenceDef sequence)
    {
        DrawnValue? value = rows is not null && (!KeyedPlan.AsksOften(sequence) || tripsLeft-- > 0)
            ? await DrawAsync(rows, sequence).ConfigureAwait(false)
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
