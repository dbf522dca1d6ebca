using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>A new primary accepts branches a moment before its SQL engine has opened. Their fragments wait for it.</summary>
internal static class StartingEngine
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3), Pause = TimeSpan.FromMilliseconds(10);

    /// <summary>Throws 08006 if the engine does not open in time.</summary>
    public static async ValueTask<IFragments> WaitAsync(Func<IFragments?> find, TimeProvider time, CancellationToken cancel)
    {
        for (long began = time.GetTimestamp(); time.GetElapsedTime(began) < Patience;)
        {
            await time.WaitAsync(Pause, cancel).ConfigureAwait(false);
            if (find() is { } engine)
            {
                return engine;
            }
        }

        throw new DbException(SqlStates.ConnectionFailure, "the instance that holds the rows is starting", hint: "try again");
    }
}
