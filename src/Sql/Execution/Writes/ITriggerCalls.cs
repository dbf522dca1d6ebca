using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Runs the triggers that the writes of a session fire.</summary>
internal interface ITriggerCalls
{
    /// <summary>The innermost running trigger; null when there is none.</summary>
    TriggerEvent? Firing { get; }

    /// <summary>Whether the WHEN condition is true or absent.</summary>
    bool Holds(TriggerEvent cause);

    /// <summary>Runs the trigger's function. Returns its row, or NULL.</summary>
    Datum Fire(TriggerEvent cause);
}
