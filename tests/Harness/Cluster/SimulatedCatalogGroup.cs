using System.Collections.Immutable;
using Picodata.Cluster;

namespace Picodata.Harness.Cluster;

/// <summary>
/// The catalog of a whole simulated cluster: one log that all instances share. Keeps K1-K3 of <see cref="ICatalog"/> and is as unkind as they and
/// Raft allow:
///
/// - Only a leader that reaches a majority of the voters commits and proves; without one, calls end unknown after a while.
/// - A proposal that ended unknown may have been applied, may be applied later, or never.
/// - A round to a majority proves leadership at some moment between its begin and its end, no more.
/// - Who was cut off believes in itself, or in its leader, until it hears of another. Each instance applies with a delay of its own.
/// - Voters elect another leader some time after the last one lost its majority; sometimes while it still has it.
/// </summary>
public sealed class SimulatedCatalogGroup
{
    private static readonly TimeSpan Watch = TimeSpan.FromMilliseconds(40), Unanswered = TimeSpan.FromMilliseconds(700);

    private readonly SimulatedWorld world;
    private readonly SimulatedNetwork network;
    private readonly SortedDictionary<string, SimulatedCatalog> members = new(StringComparer.Ordinal);
    private readonly CatalogMachine machine = new();
    private readonly List<CatalogImage> history = [CatalogImage.Empty];
    private SimulatedCatalog? leader;
    private long electAt = long.MaxValue;

    public SimulatedCatalogGroup(SimulatedWorld world, SimulatedNetwork network)
    {
        this.world = world;
        this.network = network;
        world.Schedule(Watch, null, Look);
    }

    /// <summary>Longest time from a commit to its application on an instance other than the leader; each draws from 0 to this.</summary>
    public TimeSpan ApplyDelayMax { get; set; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Longest time of a proposal's or barrier's way to the leader, through it, and back.</summary>
    public TimeSpan RoundTripMax { get; set; } = TimeSpan.FromMilliseconds(3);

    /// <summary>Longest time until what a leader has begun hears that it leads no more.</summary>
    public TimeSpan NoticeMax { get; set; } = TimeSpan.FromMilliseconds(30);

    /// <summary>Longest time until another leader is elected.</summary>
    public TimeSpan ElectionMax { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>Share of the instances that hear of a new leader at a time; the others hear of it 40 ms later at the earliest.</summary>
    public double TellingShare { get; set; } = 1;

    /// <summary>Share of proposals (0 to 1) whose end is not told; two thirds of those are applied, at once or later.</summary>
    public double UnknownShare { get; set; }

    /// <summary>What the leader has applied: the newest image that any instance can have.</summary>
    public CatalogImage Newest => machine.Image;

    /// <summary>Raft term of the present leader.</summary>
    public long Term { get; private set; }

    /// <summary>Address of the leader, null while there is none.</summary>
    public string? Leader => leader?.Address;

    /// <summary>Addresses of voters that can write nothing: they neither vote nor lead.</summary>
    public ISet<string> Unwritable { get; } = new HashSet<string>(StringComparer.Ordinal);

    /// <summary>Voters in force.</summary>
    public ImmutableArray<string> Voters { get; private set; } = [];

    /// <summary>An instance with what it had applied before. The first voter leads at once.</summary>
    public SimulatedCatalog Join(string address, SimulatedProcess process, bool isFirst, CatalogImage? applied = null)
    {
        var member = new SimulatedCatalog(this, address, process, applied ?? CatalogImage.Empty);
        members[address] = member;
        if (isFirst && Voters.IsEmpty)
        {
            Voters = [address];
            Elect(address);
        }

        return member;
    }

    /// <summary>The process ended: nothing more is proposed or applied there.</summary>
    public void Kill(string address)
    {
        if (members.Remove(address, out SimulatedCatalog? member) && leader == member)
        {
            leader = null;
        }
    }

    /// <summary>A majority elects another leader although the present one is well; nothing happens when there is none.</summary>
    public void ElectAnother()
    {
        string[] able = [.. Voters.Where(voter => members.TryGetValue(voter, out SimulatedCatalog? member) && HasMajority(member))];
        if (able.Length > 0)
        {
            Elect(able[world.Random.Next(able.Length)]);
        }
    }

    /// <summary>The image of one index, for checks of what an instance has or had.</summary>
    public CatalogImage At(long index) => history[(int)index];

    internal void Propose(SimulatedCatalog from, CatalogProposal command, TaskCompletionSource<(ProposalResult, CatalogImage)> answer)
    {
        bool isLost = world.Draw(UnknownShare);
        int fate = isLost ? world.Random.Next(3) : 0;
        Ask(from, answer, "the end of the proposal is not known", isLost, () =>
        {
            if (fate == 2)
            {
                return null;
            }

            (ProposalResult result, CatalogImage image) = Commit(command);
            return () => answer.TrySetResult((result, image));
        });
        if (fate == 2)
        {
            // still on its way when nobody waits for it any more: also a later leader may take it
            world.Schedule(world.Draw(Unanswered * 2), null, () =>
            {
                if (leader is not null && HasMajority(leader))
                {
                    Commit(command);
                }
            });
        }
    }

    internal void Prove(SimulatedCatalog from, TaskCompletionSource<CatalogImage> answer) => Ask(from, answer, "no majority has answered", false, () =>
    {
        CatalogImage image = machine.Image;
        return () => answer.TrySetResult(image);
    });

    internal void ChangeVoters(SimulatedCatalog from, ImmutableArray<string> wanted)
    {
        if (wanted.Length is 0 or > 3)
        {
            throw new ArgumentException($"{wanted.Length} voters: one to three are possible", nameof(wanted));
        }

        if (leader != from || !HasMajority(from))
        {
            throw new CatalogUnavailableException($"{from.Address} does not lead the catalog");
        }

        if (wanted.FirstOrDefault(address => !Voters.Contains(address) && !(members.TryGetValue(address, out SimulatedCatalog? member) && Reaches(from, member))) is { } absent)
        {
            throw new CatalogUnavailableException($"{absent} does not answer");
        }

        Voters = wanted.Sort(StringComparer.Ordinal);
    }

    /// <summary>To the leader and back, with <paramref name="act"/> somewhere in between.</summary>
    private void Ask<T>(SimulatedCatalog from, TaskCompletionSource<T> answer, string otherwise, bool isLost, Func<Action?> act)
    {
        TimeSpan way = world.Draw(RoundTripMax), there = world.Draw(way);
        world.Schedule(there, null, () =>
        {
            bool isAnswered = leader is not null && Reaches(from, leader) && HasMajority(leader) && (leader == from || !from.IsLeader);
            SimulatedCatalog? asked = leader;
            Action? result = isAnswered ? act() : null;
            if (result is null || isLost)
            {
                Fail();
                return;
            }

            world.Schedule(way - there, null, () =>
            {
                if (asked == from || !network.IsCut(asked!.Address, from.Address))
                {
                    from.Process.Do(result);
                }
                else
                {
                    Fail();
                }
            });
        });

        void Fail() => world.Schedule(world.Draw(Unanswered), from.Process, () => answer.TrySetException(new CatalogUnavailableException($"{from.Address}: {otherwise}")));
    }

    private (ProposalResult Result, CatalogImage Image) Commit(CatalogProposal command)
    {
        (ProposalResult result, _) = machine.Apply(machine.Image.Index + 1, Term, command);
        history.Add(machine.Image);
        SimulatedCatalog leading = leader!;
        leading.Process.Do(() => leading.Receive(machine.Image));
        foreach (SimulatedCatalog member in members.Values)
        {
            Feed(member);
        }

        return (result, machine.Image);
    }

    /// <summary>Sends an instance on its way to the newest image; it may see some of those in between, or none.</summary>
    private void Feed(SimulatedCatalog member)
    {
        if (member.IsFed || member.Image.Index >= machine.Image.Index || !IsConnected(member))
        {
            return;
        }

        member.IsFed = true;
        world.Schedule(world.Draw(ApplyDelayMax), member.Process, () =>
        {
            member.IsFed = false;
            int behind = (int)(machine.Image.Index - member.Image.Index);
            if (behind > 0 && IsConnected(member))
            {
                member.Receive(history[(int)member.Image.Index + 1 + world.Random.Next(behind)]);
                Feed(member);
            }
        });
    }

    /// <summary>What voters and learners notice by themselves.</summary>
    private void Look()
    {
        world.Schedule(Watch, null, Look);
        foreach (SimulatedCatalog member in members.Values)
        {
            Feed(member);
            if (leader is not null && IsConnected(member) && (member.Term != Term || member.LeaderAddress != leader.Address) && (TellingShare >= 1 || world.Draw(TellingShare)))
            {
                Tell(member);
            }
        }

        if (leader is not null && HasMajority(leader))
        {
            electAt = long.MaxValue;
        }
        else if (electAt == long.MaxValue)
        {
            electAt = world.Now + world.Draw(ElectionMax).Ticks;
        }
        else if (world.Now >= electAt)
        {
            electAt = long.MaxValue;
            ElectAnother();
        }
    }

    private void Tell(SimulatedCatalog member) => member.Process.Do(() =>
    {
        if (member != leader)
        {
            member.StepDown();
        }

        member.Term = Term;
        member.LeaderAddress = leader!.Address;
    });

    private void Elect(string address)
    {
        leader = members[address];
        Term++;
        SimulatedCatalog elected = leader;
        long term = Term;
        world.Schedule(TimeSpan.Zero, elected.Process, () =>
        {
            if (Term == term)
            {
                elected.Lead(machine.Image, term);
            }
        });
    }

    private bool HasMajority(SimulatedCatalog member)
    {
        int reached = 0;
        foreach (string voter in Unwritable.Contains(member.Address) ? [] : Voters.Where(voter => !Unwritable.Contains(voter)))
        {
            reached += members.TryGetValue(voter, out SimulatedCatalog? other) && Reaches(member, other) ? 1 : 0;
        }

        return reached > Voters.Length / 2;
    }

    /// <summary>Hears of the leader: a voter from itself, everybody else also through a voter.</summary>
    private bool IsConnected(SimulatedCatalog member)
    {
        if (leader is null)
        {
            return false;
        }

        if (Reaches(member, leader) || Voters.Contains(member.Address))
        {
            return Reaches(member, leader);
        }

        foreach (string voter in Voters)
        {
            if (members.TryGetValue(voter, out SimulatedCatalog? other) && Reaches(member, other) && Reaches(other, leader))
            {
                return true;
            }
        }

        return false;
    }

    private bool Reaches(SimulatedCatalog one, SimulatedCatalog other) =>
        !one.Process.IsPaused && !other.Process.IsPaused && (one == other || (!network.IsCut(one.Address, other.Address) && !network.IsCut(other.Address, one.Address)));
}
