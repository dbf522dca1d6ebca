namespace Picodata.ClusterUnit.Models;

/// <summary>Checks what a reader has seen against V1 to V3 of <see cref="CutModel"/>.</summary>
internal static class ViewCheck
{
    public static void Observe(ref CutState state, Bits shown, Bits missed, Bits required)
    {
        state.ShownEarly += shown - state.Committed;
        if ((shown & missed).Any)
        {
            state.Anomaly = Anomaly.Torn;
        }
        else if ((required & missed).Any)
        {
            state.Anomaly = Anomaly.Stale;
        }
        else if ((EarlierThan(state.Earlier, shown) & missed).Any || Disagree(state.Cuts[0], state.Cuts[1]))
        {
            state.Anomaly = Anomaly.OutOfOrder;
        }
    }

    private static bool Disagree(in CutState.Cut first, in CutState.Cut second) =>
        (first.Shown & second.Missed).Any && (second.Shown & first.Missed).Any;

    private static Bits EarlierThan(ReadOnlySpan<Bits> earlier, Bits shown)
    {
        Bits all = default;
        for (int transaction = 0; transaction < earlier.Length; transaction++)
        {
            all += shown[transaction] ? earlier[transaction] : default;
        }

        return all;
    }
}
