using System.Collections.Concurrent;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Who may take how much memory for messages, statements and results. One session leaves half of it to others, one user a quarter.</summary>
public sealed partial class SqlEngine
{
    private readonly ConcurrentDictionary<uint, MemoryShare> sharesOfUsers = new();

    /// <summary>A share for a new session. The console's is not limited: an administrator always gets in, and can act.</summary>
    private MemoryShare MemoryFor(uint user)
    {
        MemoryShare all = Options.ClientMemory;
        MemoryShare ofUser = sharesOfUsers.GetOrAdd(user, _ => new MemoryShare("this user", all.Limit / 4 * 3, all));
        return new MemoryShare("this session", all.Limit / 2, ofUser);
    }

    internal MemoryShare MemoryFor(UserEntry user, SessionOptions options) => options.IsAdminSocket || Options.ClientMemory == MemoryShare.Free ? MemoryShare.Free : MemoryFor(user.Id);
}
