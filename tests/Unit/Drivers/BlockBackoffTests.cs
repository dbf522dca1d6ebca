using Picodata.PgWire;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>Which blocks of a client begin at the home.</summary>
public sealed class BlockBackoffTests
{
    [Fact]
    public void Few_blocks_are_tried_while_each_is_handed_over_after_one_statement() =>
        Assert.InRange(Tried(1000, _ => 1), 20, 30);

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void A_hand_over_that_costs_nothing_or_has_paid_off_skips_no_block(int statements) =>
        Assert.Equal(1000, Tried(1000, _ => statements));

    [Fact]
    public void No_block_is_skipped_while_each_fourth_is_direct() => Assert.Equal(1000, Tried(1000, block => block % 4 == 0 ? null : 1));

    [Fact]
    public void Blocks_are_direct_again_soon_after_the_hand_overs_end() =>
        Assert.InRange(Tried(2000, block => block < 1000 ? 1 : null), 1000 - 63 + 20, 1000 + 30);

    /// <param name="handedOverAfter">The direct statements of a block before its hand-over; null when it stays direct.</param>
    private static int Tried(int blocks, Func<int, int?> handedOverAfter)
    {
        var backoff = new BlockBackoff();
        int tried = 0;
        foreach (int block in Enumerable.Range(0, blocks).Where(_ => backoff.TryBegin()))
        {
            tried++;
            if (handedOverAfter(block) is { } statements)
            {
                backoff.NoteHandOver(statements);
            }
            else
            {
                backoff.NoteGain();
            }
        }

        return tried;
    }
}
