namespace Picodata.Server;

/// <summary>
/// Gives the present picture and statement counters. Requests that come together share one round of questions to the members. Thread-safe.
/// </summary>
internal sealed class PictureSource(InstanceContext here, Membership member, MemberLooks looks)
{
    private static readonly TimeSpan ShortestLife = TimeSpan.FromMilliseconds(100), LifeForInstance = TimeSpan.FromMilliseconds(5);

    private readonly Lock gate = new();
    private Task<(ClusterPicture Picture, StatementLoad Load)>? newest;
    private long drawnAt;
    private TimeSpan life;

    public async Task<ClusterPicture> GetAsync(CancellationToken cancel) => (await NewestAsync(cancel)).Picture;

    public async Task<StatementLoad> GetLoadAsync(CancellationToken cancel) => (await NewestAsync(cancel)).Load;

    private Task<(ClusterPicture Picture, StatementLoad Load)> NewestAsync(CancellationToken cancel)
    {
        lock (gate)
        {
            if (newest is null || (newest.IsCompleted && here.Time.GetElapsedTime(drawnAt) > life))
            {
                newest = Task.Run(DrawAsync, CancellationToken.None);
            }

            return newest.WaitAsync(cancel);
        }
    }

    private async Task<(ClusterPicture Picture, StatementLoad Load)> DrawAsync()
    {
        Dictionary<string, MemberLook?> answers = await looks.AskAsync(member.Model);
        long begun = here.Time.GetTimestamp();
        ClusterPicture picture = new PictureDrawing(member.Model, answers, member.Catalog.Voters) { KnownLeader = member.Catalog.LeaderAddress }.Draw(member.Self.Name, here.Time.GetUtcNow());
        lock (gate)
        {
            // a large cluster is asked more rarely, and drawing takes a tenth of a core at most
            drawnAt = here.Time.GetTimestamp();
            life = new[] { ShortestLife, LifeForInstance * answers.Count, here.Time.GetElapsedTime(begun) * (answers.Count > 20 ? 10 : 0) }.Max();
        }

        return (picture, StatementLoad.Of(member.Model, answers, here.Time.GetUtcNow()));
    }
}
