using System.Globalization;

namespace Picodata.ClusterUnit.Models;

/// <summary>Collects the steps that lead out of one state, and the good outcomes that the whole search has met.</summary>
internal sealed class Steps<TState>
    where TState : unmanaged
{
    public List<Step> Found { get; } = [];

    public Outcomes Reached { get; private set; }

    /// <summary>Adds a reliable step, which is retried until it happens.</summary>
    /// <param name="text">{0} stands for the place as a letter, and {1} for the item, counted from 1.</param>
    public void Add(in TState next, string text, int place = 0, int item = 0) => Found.Add(new Step(next, text, place, item, true));

    /// <summary>Adds a step that may never happen: a fault, new work, or the arrival of a message that is sent once.</summary>
    public void Maybe(in TState next, string text, int place = 0, int item = 0) => Found.Add(new Step(next, text, place, item, false));

    public void Reach(Outcomes outcome, bool condition) => Reached |= condition ? outcome : default;

    public readonly record struct Step(TState Next, string Text, int Place, int Item, bool IsReliable)
    {
        public override string ToString() => string.Format(CultureInfo.InvariantCulture, Text, (char)('A' + Place), Item + 1);
    }
}
