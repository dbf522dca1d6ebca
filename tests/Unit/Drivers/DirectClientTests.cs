using System.Buffers;
using System.Text;
using Picodata.Harness;
using Picodata.PgWire;
using Picodata.Sql;
using Picodata.Unit.PgWire;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Drivers;

/// <summary>What a client's instance asks of the owners, and does with their replies. The owners here only follow a script.</summary>
public sealed class DirectClientTests : IAsyncLifetime
{
    private const string Write = "update t set n = 1 where id = 1", Read = "select n from t where id = 1";

    private static readonly RestingSession Session =
        new(SessionProfile.Of(UserCatalog.Admin, DatabaseDef.FirstOid, "picodata", []), HasBlocks: true, Key: 1, ProcessId: 1);

    private static readonly BlockState Begun = new(Guid.NewGuid(), DateTimeOffset.UnixEpoch, false) { Parts = [new("a", 1, true)] };
    private static readonly byte[] Updated = Message('C', "UPDATE 1");

    private SpreadPlaces places = null!;
    private ScriptedOwners owners = null!;
    private DirectClient client = null!;
    private int wakes;

    public async ValueTask InitializeAsync()
    {
        places = await SpreadPlaces.OpenAsync(2);
        await using var admin = new SqlClient(places.Bench.Session());
        await admin.RunAsync("create table t (id int primary key, n int)");
        owners = new ScriptedOwners(places.Bench.Engine.Direct);
        var direct = new DirectStatements(owners, new SqlCounters(), places.Bench.Engine.Log);
        client = new DirectClient(direct, spans: null, _ => default, () => wakes++) { Address = null };
    }

    public async ValueTask DisposeAsync()
    {
        client.Dispose();
        await places.DisposeAsync();
    }

    [Theory]
    [InlineData(Write, true)]
    [InlineData($"select n from t where id = 1; {Write}", true)]
    [InlineData("select n from t where id = 1; select n from t where id = 2", false)]
    [InlineData($"begin; {Write}; commit", false)]
    public async Task Only_a_round_that_writes_outside_a_block_may_commit(string script, bool mayCommit)
    {
        await RunAsync(script);

        Assert.Equal(mayCommit, owners.Requests.Single().Request.MayCommit);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_instance_runs_no_round_after_a_violation_of_integrity(bool isTrusted)
    {
        owners.IsTrusted = isTrusted;

        Assert.Equal(isTrusted, await RunAsync("begin") is not null);
        Assert.Empty(owners.Requests);
    }

    [Fact]
    public async Task After_a_commit_was_backed_out_the_home_gets_the_block_as_it_was_before_the_round()
    {
        Assert.Null(await CommitAsync(decided: default));

        Assert.Equal([("a", PartAction.Commit, 0), ("b", PartAction.TakeBack, 0)], owners.Actions);
        Assert.Equal(Begun.Parts, client.TakeNews(null)!.Block!.Parts);
    }

    [Fact]
    public async Task The_error_of_a_commit_takes_the_place_of_its_completion()
    {
        byte[] error = Message('E', "C40003\0"), expected = [.. Updated, .. error];

        Assert.Equal(expected, await CommitAsync(new DirectReply(error)));
        Assert.False(client.InBlock);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_settings_of_a_block_last_only_if_its_commit_succeeds(bool succeeds)
    {
        var change = new SessionChange([1], Session.Profile, Discards.None);

        await CommitAsync(new DirectReply(succeeds ? [] : Message('E', "C40001\0")), change);

        Assert.Equal(succeeds ? change : null, client.TakeNews(null)?.Change);
    }

    [Fact]
    public async Task The_rows_of_a_portal_stay_at_the_clients_instance()
    {
        var portal = new CarriedPortal("c", 0, "SELECT ", 0, IsDone: false) { Columns = [], RowCount = 1, Rows = new byte[] { 0x90 } };
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = Begun with { Portals = [portal] } });
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = Begun with { Portals = [portal with { Rows = default }] } });

        await RunAsync($"begin; {Write}");
        await RunAsync(Write);

        Assert.True(owners.Requests[1].Request.Block!.Portals.Single().LacksRows);
        Assert.Equal([portal], client.TakeNews(null)!.Block!.Portals);
    }

    [Fact]
    public async Task A_batch_that_changes_the_search_path_is_not_routed_by_the_old_one()
    {
        owners.Nearest = owners.Find("near");

        await RunAsync($"begin; set local search_path = other; {Write}");

        Assert.Equal(("near", true), owners.Requests.Select(sent => (sent.To, sent.Request.MayTravel)).Single());
    }

    [Fact]
    public async Task A_named_COPY_is_left_to_the_home_untried()
    {
        await using ISqlSession session = places.Bench.Session();
        await session.ParseAsync("s", $"copy ({Write} returning n) to stdout", [], default);
        RentedSession rented = places.Bench.Engine.Direct.Rent(Session.Profile, null)!;
        try
        {
            Assert.Equal(HomeReason.Command, await rented.Keys.AddAsync(session.Handover!.TextOf("s")!.Direct!, "s"));
        }
        finally
        {
            rented.GiveBack();
        }
    }

    [Fact]
    public async Task An_error_rolls_back_the_parts_that_have_changed_since_the_savepoint()
    {
        BlockPart[] saved = [new("a", 1, true), new("b", 1, true)], later = [new("a", 3, true), saved[1], new("c", 1, true)];
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = Begun with { Parts = later } });
        owners.Replies.Enqueue(new DirectReply(Message('E', "")) { Block = Begun with { Parts = saved, IsFailed = true } });

        await RunAsync($"begin; {Write}");
        await RunAsync(Write);

        Assert.Equal([("a", PartAction.TakeBack, 1), ("c", PartAction.TakeBack, 0)], owners.Actions);
        Assert.Equal(TransactionStatus.Failed, client.Status);
    }

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(false, false, true)]
    [InlineData(true, true, false)]
    public async Task An_idle_block_is_due_only_when_an_owner_says_so(bool mayStay, bool hasLimit, bool isDue)
    {
        BlockSetting[] settings = hasLimit ? [new("idle_in_transaction_session_timeout", "9000")] : [];
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = Begun with { Settings = settings } });
        owners.Replies.Enqueue(new DirectReply(mayStay ? [] : null));
        await RunAsync($"begin; {Write}");
        Assert.False(client.IsDue);

        owners.Clock.Advance(owners.BlockTime);

        Assert.Equal([("a", PartAction.Watch, 0)], owners.Actions);
        Assert.Equal(TimeSpan.FromSeconds(hasLimit ? 9 : 0), client.LimitOfBlock?.Time);
        Assert.Equal(isDue, client.IsDue);
    }

    [Theory]
    [InlineData(Read, true)]
    [InlineData("copy t to stdout", true)]
    [InlineData($"begin; savepoint a; set local work_mem = '8MB'; {Read}", true)]
    [InlineData("select current_setting('app.tenant'), now(), current_user from t", true)]
    [InlineData($"{Read}; {Read}", false)]
    [InlineData($"begin; {Read}; commit", false)]
    [InlineData($"notify c; {Read}", false)]
    [InlineData($"{Read} for share", false)]
    [InlineData($"copy ({Write} returning n) to stdout", false)]
    [InlineData("select case when n > 9 then pg_backend_pid() end from t", false)]
    [InlineData("select current_setting('application_name') from t", false)]
    [InlineData("select from t where n in (select 1 from pg_listening_channels())", false)]
    public async Task Only_a_query_that_nothing_can_send_to_the_home_later_may_stream(string script, bool mayStream)
    {
        await RunAsync(script);

        Assert.Equal(mayStream, owners.Requests.Single().Request.MayStream);
    }

    [Fact]
    public async Task A_stream_that_is_cut_off_fails_the_block_and_is_not_repeated()
    {
        owners.Replies.Enqueue(new DirectReply(null) { Owner = "b" });
        owners.Runs = request =>
            _ = request.Receiver!.TakeAsync(new AnswerPiece(Updated, EndsMessage: true, Begun with { Parts = [], IsFailed = true }));

        byte[]? answer = await RunAsync($"begin; {Read}");

        Assert.Equal(("08006", TransactionStatus.Failed), (AnswerFrames.SqlStateOf(answer), client.Status));
        Assert.Single(owners.Requests, sent => sent.Request.Action == PartAction.None);
    }

    [Fact]
    public async Task Streams_that_are_cut_off_send_no_later_run_to_the_home()
    {
        owners.Runs = request => _ = request.Receiver!.TakeAsync(new AnswerPiece(Updated, EndsMessage: true, null));

        for (int i = 0; i < 5; i++)
        {
            Assert.NotNull(await RunAsync(Read));
        }
    }

    [Fact]
    public async Task A_stream_that_is_cut_off_inside_a_message_ends_the_connection()
    {
        owners.Runs = request => _ = request.Receiver!.TakeAsync(new AnswerPiece(Updated[..3], EndsMessage: false, null));

        await Assert.ThrowsAsync<IOException>(() => RunAsync(Read).AsTask());
    }

    [Fact]
    public async Task A_block_that_is_due_stays_watched_until_its_client_has_the_stream()
    {
        BlockState reading = Begun with { Parts = [new("a", 1, false)] };
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = reading });
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = reading });
        await RunAsync($"begin; {Read}");
        owners.Runs = request => _ = request.Receiver!.TakeAsync(new AnswerPiece(Updated, EndsMessage: true, null));
        await RunAsync(Read);

        owners.Clock.Advance(owners.BlockTime);
        owners.Clock.Advance(owners.BlockTime);

        Assert.Equal((2, false), (owners.Actions.Count(), client.IsDue));
        client.NoteSent();
        Assert.True(client.IsDue);
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("cancel", false)]
    [InlineData("pause", false)]
    public async Task A_prompted_COPY_waits_for_its_data_unless_it_is_cancelled_or_slow(string meanwhile, bool waits)
    {
        const string copy = "copy t from stdin";
        owners.Replies.Enqueue(DirectReply.Left(HomeReason.TooLong) with { Description = Message('G', "") });
        Assert.Null(await RunAsync(copy));
        var part = new ReadOnlySequence<byte>([.. Message('Q', copy), .. Message('d', "1")]);
        Assert.False(owners.Requests.Single().Request.MayCommit);
        Assert.True(client.AwaitsRest(part));

        owners.Clock.Advance(TimeSpan.FromSeconds(meanwhile == "pause" ? 1 : 0));
        if (meanwhile == "cancel")
        {
            client.Stop(forGood: false);
        }

        Assert.Null(client.Read(part, Session, _ => null));
        Assert.Equal((waits, waits ? 0 : 1), (client.AwaitsRest(part), wakes));
        var whole = new ReadOnlySequence<byte>([.. part.ToArray(), .. Message('c', "")]);
        Assert.Equal(waits ? (int)whole.Length : null, client.Read(whole, Session, _ => null)?.Messages.Length);
        Assert.Equal((true, false), (client.LeaveRound(), client.LeaveRound()));
    }

    private static byte[] Message(char type, string text) => new Frames().Message(type, Encoding.ASCII.GetBytes(text + '\0')).ToArray();

    /// <summary>A block begins at replicaset a. Its second round also writes at b, and commits.</summary>
    private async Task<byte[]?> CommitAsync(DirectReply decided, SessionChange? change = null)
    {
        BlockState wide = Begun with { Parts = [new("a", 2, true), new("b", 1, true)] };
        owners.Replies.Enqueue(new DirectReply(Updated) { Block = Begun });
        owners.Replies.Enqueue(new([.. Updated, .. Message('C', "COMMIT")]) { Block = wide, End = BlockEnd.Commit, Change = change });
        owners.Replies.Enqueue(decided);
        await RunAsync($"begin; {Write}");
        return await RunAsync($"{Write}; commit");
    }

    private ValueTask<byte[]?> RunAsync(string script) =>
        client.RunAsync(client.Read(new ReadOnlySequence<byte>(Message('Q', script)), Session, _ => null)!, Session);
}
