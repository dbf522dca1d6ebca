using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Asks all members how they are, each directly, so that the picture needs neither leader nor primary. For one caller at a time.
///
/// A member has one question at a time. One that has died refuses the connection at once. One that is silent is waited for once: while it owes that answer, and until
/// it answers again, nobody waits for it.
/// </summary>
internal sealed class MemberLooks(InstanceContext here, Membership member, OwnLook own)
{
    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(3);

    private Dictionary<string, Question> questions = [];
    private long? askedAt;

    /// <summary>Who is silent for longer counts as not there.</summary>
    public static TimeSpan PatienceFor(ClusterTimings timings) => TimeSpan.FromMilliseconds(600) + (timings.RoundTrip * 3);

    /// <summary>Who has answered, by name. The value is null for an instance that is there and tells nothing: it starts, or is of an earlier release.</summary>
    public async Task<Dictionary<string, MemberLook?>> AskAsync(ClusterModel model)
    {
        questions = model.Instances.Values.Where(row => !row.IsExpelled && row.Name != member.Self.Name).ToDictionary(row => row.Name, row => Ask(model, row));
        Task awaited = Task.WhenAll(questions.Values.Where(question => question.IsAwaited).Select(question => question.Answer));
        await WaitAsync(awaited);
        var looks = new Dictionary<string, MemberLook?> { [member.Self.Name] = own.Look() };
        foreach ((string name, Question question) in questions)
        {
            if (question.Answer is { IsCompletedSuccessfully: true, Result: { IsThere: true } answer })
            {
                looks[name] = answer.Look;
            }
        }

        return looks;
    }

    /// <summary>Nobody is called silent because connections had to be made first, or because this process did not run.</summary>
    private async Task WaitAsync(Task answers)
    {
        TimeSpan patience = PatienceFor(member.Timings) * (askedAt is { } last && here.Time.GetElapsedTime(last) < CallLimit ? 1 : 4);
        long begun = here.Time.GetTimestamp();
        await here.UntilAsync(answers, patience, here.Ending);
        if (here.Time.GetElapsedTime(begun) > patience * 1.2)
        {
            await here.UntilAsync(answers, patience, here.Ending);
        }

        askedAt = here.Time.GetTimestamp();
    }

    private Question Ask(ClusterModel model, InstanceRow row)
    {
        Question? last = questions.GetValueOrDefault(row.Name);
        if (last is { Answer.IsCompleted: false })
        {
            return last with { IsAwaited = false };
        }

        bool isSilent = last is { Answer: { IsCompletedSuccessfully: true, Result.IsSilent: true } } && here.Time.GetElapsedTime(last.AskedAt) < CallLimit * 2;
        return new Question(CallAsync(model.AddressOf(row) ?? "", row.Uuid), here.Time.GetTimestamp(), IsAwaited: !isSilent);
    }

    private async Task<Answer> CallAsync(string address, Guid uuid)
    {
        long begun = here.Time.GetTimestamp();
        try
        {
            MemberLook look = await PeerJson.CallAsync<bool, MemberLook>(here.Network, address, OwnLook.Procedure, true, CallLimit, here.Ending);

            // another instance may have got the address of a lost one
            return new Answer(look.Uuid == uuid, IsSilent: false, look);
        }
        catch (PeerException failed)
        {
            bool isThere = failed.Failure == PeerFailure.Refused && !new PeerLook(address, true, null, failed.Message).IsOfAnother;
            return new Answer(isThere, here.Time.GetElapsedTime(begun) > PatienceFor(member.Timings), null);
        }
    }

    private sealed record Answer(bool IsThere, bool IsSilent, MemberLook? Look);

    private sealed record Question(Task<Answer> Answer, long AskedAt, bool IsAwaited);
}
