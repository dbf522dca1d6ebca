using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

public sealed class BackupTurnTests
{
    [Fact]
    public async Task An_administrator_waits_for_one_backup_of_an_owner_and_goes_before_the_next()
    {
        var turn = new BackupTurn(TimeProvider.System);
        turn.TakeForOwner();
        Task administrator = turn.TakeAsync(() => false, default);
        Assert.False(administrator.IsCompleted);
        turn.Release();
        Assert.Throws<DbException>(turn.TakeForOwner);
        await administrator;
        await Assert.ThrowsAsync<DbException>(() => turn.TakeAsync(() => false, default));
    }
}
