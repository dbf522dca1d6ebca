using System.Runtime.CompilerServices;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Storage;

public sealed class LockStepsTests
{
    [Fact]
    public void A_step_takes_the_16_bytes_that_the_sizing_assumes() => Assert.Equal(16, Unsafe.SizeOf<LockSteps.Step>());

    /// <summary>The number of writes also falls, as after a statement's rollback, and jumps, as under a table lock.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(1000)]
    public void Steps_keep_their_values_through_additions_and_truncations(int tables)
    {
        var random = new Random(tables);
        var steps = new LockSteps();
        List<(LockKey Key, RowLockMode Before, RowLockMode Mode, int Writes)> model = [];
        int writes = 0;
        for (int round = 0; round < 400; round++)
        {
            for (int left = random.Next(round % 20 == 0 ? 9000 : 300); left > 0; left--)
            {
                writes = Math.Max(0, writes + (random.Next(40) == 0 ? random.Next(-70_000, 70_000) : random.Next(2)));
                var key = new LockKey((uint)random.Next(tables), (uint)random.Next(2) << 20, (ulong)random.NextInt64());
                model.Add((key, (RowLockMode)random.Next(5), (RowLockMode)random.Next(5), writes));
                steps.Add(key, model[^1].Before, model[^1].Mode, writes);
            }

            int kept = round % 50 == 49 ? 0 : round % 7 == 0 ? model.Count / 256 * 256 : Math.Max(0, model.Count - random.Next(300));
            Assert.True(model.SequenceEqual(Enumerable.Range(0, steps.Count).Select(Read)), $"round {round}");
            model.RemoveRange(kept, model.Count - kept);
            steps.Truncate(kept);
        }

        (LockKey, RowLockMode, RowLockMode, int) Read(int i) => (steps.KeyAt(i), steps[i].Before, steps[i].PrivateMode, steps.WritesAt(i));
    }
}
