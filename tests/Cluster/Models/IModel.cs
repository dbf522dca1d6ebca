namespace Picodata.ClusterUnit.Models;

/// <summary>A finite state machine for <see cref="Explorer{TState}"/>.</summary>
/// <typeparam name="TState">
/// Its default value is the initial state. States are compared by their bytes, so every field is made of single bytes.
/// </typeparam>
internal interface IModel<TState>
    where TState : unmanaged
{
    /// <summary>Adds every step that is possible in the state, always in the same order.</summary>
    void AddSteps(in TState state, Steps<TState> steps);

    Anomaly AnomalyOf(in TState state);

    /// <summary>True if nothing is blocked. Reliable steps must be able to reach such a state from every state.</summary>
    bool IsAtRest(in TState state);
}
