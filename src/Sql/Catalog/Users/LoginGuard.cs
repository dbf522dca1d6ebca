namespace Picodata.Sql;

/// <summary>What became of an answer to a log-in's question. The numbers go between instances.</summary>
public enum LoginVerdict : byte { Refused = 0, Proved = 1, Locked = 2 }

/// <summary>
/// Counts failed log-ins of each user (<c>auth_login_attempt_max</c>): a user who failed too often is refused until <c>ALTER USER ... LOGIN</c> or a restart. A success forgets the failures. The home's primary
/// counts for the whole cluster. Thread-safe.
///
/// Answers for one user are judged one after the other, each with the count of those before it: who has asked for sixty challenges at once gets no more guesses than who asks for one after the other,
/// and sixty connections with the right password all come in.
/// </summary>
internal sealed class LoginGuard
{
    private readonly Dictionary<(string User, bool IsHttp), int> failures = [];
    private readonly Lock gate = new();

    /// <summary>Judges one answer.</summary>
    /// <param name="max">0: never locked.</param>
    /// <param name="isKnown">Names of nobody are not counted, so that guessing names costs no memory.</param>
    /// <param name="fits">Whether it was right, which does not count when the user is locked out.</param>
    /// <param name="isHttp">Failures over HTTP are counted apart, and lock the user out of HTTP alone.</param>
    public LoginVerdict Judge(string user, long max, bool isKnown, bool fits, bool isHttp)
    {
        lock (gate)
        {
            if (max > 0 && Math.Max(failures.GetValueOrDefault((user, false)), failures.GetValueOrDefault((user, isHttp))) >= max)
            {
                return LoginVerdict.Locked;
            }

            if (fits)
            {
                failures.Remove((user, isHttp));
            }
            else if (isKnown)
            {
                failures[(user, isHttp)] = failures.GetValueOrDefault((user, isHttp)) + 1;
            }

            return fits ? LoginVerdict.Proved : LoginVerdict.Refused;
        }
    }

    /// <param name="max">0: never locked.</param>
    public bool IsLocked(string user, long max, bool isHttp = false)
    {
        lock (gate)
        {
            return max > 0 && Math.Max(failures.GetValueOrDefault((user, false)), failures.GetValueOrDefault((user, isHttp))) >= max;
        }
    }

    public void Unlock(string user)
    {
        lock (gate)
        {
            failures.Remove((user, false));
            failures.Remove((user, true));
        }
    }
}
