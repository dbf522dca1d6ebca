using System.Runtime.CompilerServices;
using Picodata.Core;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A session pays for the stack that its own call uses.</summary>
public sealed class StackChargeTests
{
    private const int Frame = 192 << 10;

    private readonly MemoryShare share = new("the session", 16 << 20);

    [Fact]
    public void A_deep_call_is_charged_until_it_ends()
    {
        Assert.InRange(ChargeOf(() => UnderLargeFrame(StackGuard.Check)), Frame, 2 * Frame);
        Assert.Equal(0, share.Used);
    }

    [Fact]
    public void The_frames_of_the_caller_are_not_charged()
    {
        ChargeOf(StackGuard.Check);

        UnderLargeFrame(() => Assert.Equal(0, ChargeOf(StackGuard.Check)));

        Assert.Equal(0, share.Used);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static void UnderLargeFrame(Action work)
    {
        Span<byte> frame = stackalloc byte[Frame];
        work();
        frame.Fill(1);
    }

    private long ChargeOf(Action work)
    {
        var ending = new RunningStatement.Ending { Values = new ValueMemory(share) };
        RunningStatement.Serve(ending);
        ending.Values.Begin(0);
        StackGuard.Check();
        work();
        long charged = share.Used;
        ending.Values.End();
        return charged;
    }
}
