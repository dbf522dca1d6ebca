using System.Buffers;
using System.Text;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Unit.PgWire;
using Xunit;

namespace Picodata.Unit.Drivers;

public sealed class UntoldChangesTests
{
    private static readonly RestingSession Session =
        new(SessionProfile.Of(UserCatalog.Admin, DatabaseDef.FirstOid, "picodata", []), HasBlocks: true, Key: 1, ProcessId: 1);

    [Fact]
    public void A_long_unnamed_statement_counts_in_memory_until_it_is_replaced()
    {
        (var untold, var memory) = (new UntoldChanges(), new MemoryShare("this user", 500_000));

        Assert.False(untold.TryCount(Round(300_000), memory));
        foreach ((int length, int kilobytes) in ((int, int)[])[(200_000, 400), (70_000, 140), (9, 0)])
        {
            Assert.True(untold.TryCount(Round(length), memory));
            untold.Note(Round(length), new DirectReply([]));
            Assert.Equal(kilobytes, memory.Used / 1000);
        }
    }

    [Fact]
    public void It_counts_no_more_when_the_session_has_taken_it()
    {
        (var untold, var memory) = (new UntoldChanges(), new MemoryShare("this user", 500_000));
        Assert.True(untold.TryCount(Round(200_000), memory));
        untold.Note(Round(200_000), new DirectReply([]));

        Assert.Single(untold.TakeStatements());

        Assert.Equal(0, memory.Used);
    }

    private static DirectRound Round(int length)
    {
        byte[] messages = new Frames().Message('P', Encoding.ASCII.GetBytes($"\0{new string(' ', length)}\0\0\0"))
            .Message('B', new byte[8]).Message('E', new byte[5]).Message('S', []).ToArray();
        var known = new KnownStatements(new UntoldChanges(), _ => null);
        return DirectRound.Read(new ReadOnlySequence<byte>(messages), Session, known, mayName: false, LargeRoom.LargeBytes)!;
    }
}
