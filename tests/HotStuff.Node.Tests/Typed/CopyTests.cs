using System.Buffers;
using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json.Nodes;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.AspNetCore.Builder;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class CopyTests
{
    // Three pages.
    private static readonly Shelve Filling = new(First: 0, Count: 30, Length: 20_000);

    private readonly Shelves _shelves = new();
    private readonly TestClock _clock = new();
    private readonly TableCopy _copy = new();
    private readonly InMemoryClient _chain;
    private readonly TypedClient _writer;

    public CopyTests() => _writer = new TypedClient(_chain = new InMemoryClient(_shelves, clock: _clock));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Run", "long")]
    public async Task A_consistent_copy_equals_the_tables_at_its_position_despite_writes_and_crashes(bool crashes)
    {
        var (random, subscriber) = (new Random(1), new Switchable(_chain) { HasLiar = true });
        await _writer.SendAsync(Filling);
        List<List<string>> states = [[], TableCopy.RowsOf(_shelves)];
        List<bool> signals = [];

        while (signals.Count < 12)
        {
            await WriteAsync();
            await _copy.FollowAsync(subscriber, Check, WriteAsync);
        }

        Assert.Equal((false, true, 1, 0), (signals[0], signals[^1], _copy.Resets.Count, subscriber.Commands));

        bool Check(CopyUpdate update)
        {
            signals.Add(update.IsConsistent);
            var state = states[(int)ChangePosition.Parse(update.Position.Split('.')[0]).Number];
            Assert.Empty(_copy.Rows.Except(state));
            Assert.True(!update.IsConsistent || state.Count == _copy.Rows.Count);
            return signals.Count % (crashes ? 2 : 12) == 0;
        }

        async Task WriteAsync()
        {
            foreach (var length in (int[])[0, 20_000, 20_000])
            {
                await _writer.SendAsync(new Shelve(random.Next(-3, 33), Count: 1, length, (char)random.Next('b', 'z')));
                states.Add(TableCopy.RowsOf(_shelves));
            }
        }
    }

    [Fact]
    public async Task Replicas_at_different_heights_send_the_same_page()
    {
        await _writer.SendAsync(Filling);
        var page = await PageAtAsync(1);

        foreach (var shelve in new Shelve[] { new(2, 3, 0), new(-20, 20, 20_000), new(0, 4, 9), new(0, 30, 0) })
        {
            await _writer.SendAsync(shelve);
            Assert.Equal(page, await PageAtAsync(1));
        }
    }

    [Fact]
    public async Task A_replica_lists_no_rows_of_a_change_that_it_cannot_undo()
    {
        await _writer.SendAsync(new Shelve(0, 1, 1));
        await _writer.SendAsync(new Shelve(0, 1, 2));
        await AssertGoneAsync(1, 3, -1, long.MinValue);

        await _writer.SendAsync(new Shelve(0, 1, 3));
        ((IStateMachine)_shelves).Restore(_shelves.SnapshotOf());
        await AssertGoneAsync(2);

        await _writer.SendAsync(new Shelve(0, 1, 4));
        _clock.Advance(TimeSpan.FromMinutes(2));
        await _writer.SendAsync(new Shelve(0, 1, 5));
        await AssertGoneAsync(3, 4);

        async Task AssertGoneAsync(params long[] changes)
        {
            foreach (var change in changes)
                Assert.Equal(AnswerKind.Gone, (AnswerKind)(await PageAtAsync(change))[0]);
        }
    }

    [Fact]
    public void A_migration_of_several_blocks_is_neither_listed_nor_undone()
    {
        var chain = new ClubChain(new MigratingClub());
        chain.Send(new Enroll(0, 25));
        chain.Enter(version: 2);
        List<AnswerKind> answers = [];

        for (var block = 0; block < 12; block++)
        {
            var page = new ArrayBufferWriter<byte>();
            chain.State.Query(new Consensus.ClientId(1), new RowsRequest(new ChangePosition(1, 0), []).Write(), page);
            answers.Add((AnswerKind)page.WrittenSpan[0]);
            chain.Run(Envelope.Tick);
        }

        Assert.Equal([AnswerKind.Answer, AnswerKind.Migrating, AnswerKind.Gone], answers.Distinct());
    }

    [Theory]
    [InlineData(false, 1, "has no change 2")]
    [InlineData(false, 3, "has a different change 2")]
    [InlineData(true, 2, "has a different change 2")]
    public async Task A_restore_resets_the_copy(bool isListing, int changes, string reason)
    {
        var lost = new Switchable(new InMemoryClient(new Shelves()));
        await new TypedClient(lost).SendAsync(Filling);
        await new TypedClient(lost).SendAsync(Filling);
        for (var i = 0; i < changes; i++)
            await _writer.SendAsync(new Shelve(i, 1, 1));

        await _copy.FollowAsync(lost, update =>
        {
            lost.Chain = isListing || update.IsConsistent ? _chain : lost.Chain;
            return _copy.Resets.Count == 2;
        });

        await AssertCatchesUpAsync(reason);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_listing_outlasts_the_feed_and_a_stopped_subscriber_recovers_from_an_overrun()
    {
        await _writer.SendAsync(Filling with { Count = 80 });
        var listed = "";
        await _copy.FollowAsync(new Switchable(_chain) { HasLiar = true }, update => update.IsConsistent, () =>
            listed == (listed = _copy.Last!.Position.Split('.')[1]) ? Task.CompletedTask : WriteMegabytesAsync(14));
        Assert.NotEqual(0, _shelves.State.Clock.LastDropped);
        await AssertCatchesUpAsync("the copy is new");

        await WriteMegabytesAsync(90);

        await AssertCatchesUpAsync("no longer keep the changes");

        async Task WriteMegabytesAsync(int count)
        {
            for (var i = 0; i < count; i++)
                await _writer.SendAsync(new Shelve(0, 1, 1_000_000));
        }
    }

    [Fact]
    public async Task A_subscriber_with_a_filter_gets_no_copy_because_the_filter_could_hide_removals()
    {
        await _writer.SendAsync(new Shelve(2, 1, 1, 'c'));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() =>
            _copy.FollowAsync(_chain.As("alpha", "clerk"), update => update.IsConsistent));

        Assert.Equal(ClientFailure.Denied, failure.Reason);
        Assert.Contains("listing rows needs a grant", failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData('a')]
    [InlineData('c')]
    public async Task An_existing_copy_ends_when_a_new_filter_hides_a_change_or_some_of_its_rows(char letter)
    {
        await _writer.SendAsync(new Shelve(1, 1, 1));
        await _copy.FollowAsync(_chain, update => update.IsConsistent);
        await _writer.SendAsync(new Shelve(1, 1, 2, letter));

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => _copy.FollowAsync(_chain.As("alpha", "clerk"), _ => true));

        Assert.Equal(ClientFailure.Denied, failure.Reason);
    }

    [Theory]
    [InlineData("guest", "")]
    [InlineData("tenant", "scope")]
    public async Task A_caller_that_is_denied_the_feed_is_denied_the_rows(string name, string scope)
    {
        var listing = _chain.As("alpha", name, scope: scope).QueryAsync(new RowsRequest(default, []).Write());

        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => listing)).Reason);
    }

    [Fact]
    public async Task A_stream_over_HTTP_resumes_its_listing_and_rejects_other_positions()
    {
        await _writer.SendAsync(Filling);
        await using var host = await WebHost.StartAsync(_chain, map: app => app.MapCopy("/copy").AllowAnonymous(), types: new Shelves());

        var first = Assert.Single(await ReadAsync("/copy", 1));
        List<JsonNode> all = [first, .. await ReadAsync($"/copy?after={first["position"]}", 3)];

        Assert.Equal(["true false", "false false", "false false", "false true"], all.Select(one => $"{one["isReset"]} {one["isConsistent"]}"));
        Assert.Equal(32, all.Sum(one => one["rows"]!.AsArray().Count));
        foreach (var position in (string[])["x", "1.!", "1.A", "1.AB", "1." + new string('A', 2000)])
            Assert.Equal(HttpStatusCode.BadRequest, (await host.Http.GetAsync(new Uri($"/copy?after={position}", UriKind.Relative)).Soon()).StatusCode);

        async Task<List<JsonNode>> ReadAsync(string path, int count)
        {
            await using var stream = await host.Http.GetStreamAsync(new Uri(path, UriKind.Relative));
            var events = await SseParser.Create(stream).EnumerateAsync().Take(count).ToListAsync().Soon();
            Assert.All(events, one => Assert.Equal(one.EventId, (string?)JsonNode.Parse(one.Data)!["position"]));
            return events.ConvertAll(one => JsonNode.Parse(one.Data)!);
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_copy_of_a_cluster_follows_a_migration_of_several_blocks()
    {
        await using var cluster = await TestCluster.CreateAsync<MigratingClub>(new() { Chain = new ChainOptions { StateMachineVersion = 1 } });
        await new TypedClient(cluster.Client).SendAsync(new Enroll(0, 25));
        await cluster.WhenSameStateAsync();
        await _copy.FollowAsync(cluster.Client, update => update.IsConsistent);
        var following = _copy.FollowAsync(cluster.Client, update => update is { IsReset: true, IsConsistent: true });

        await cluster.BeginVersionAsync(2);

        await following;
        Assert.Equal(25, _copy.Rows.Count(row => row.Contains("\"fee\":100", StringComparison.Ordinal)));
    }

    private async Task<byte[]> PageAtAsync(long change) =>
        (await _chain.QueryAsync(new RowsRequest(new ChangePosition(change, 0), []).Write())).Result.ToArray();

    private async Task AssertCatchesUpAsync(string lastReset)
    {
        var last = _shelves.State.Clock.LastChange;
        await _copy.FollowAsync(_chain, update => update.IsConsistent && ChangePosition.Parse(update.Position).Number == last);
        Assert.Equal(TableCopy.RowsOf(_shelves), _copy.Rows);
        Assert.Contains(lastReset, _copy.Resets[^1], StringComparison.Ordinal);
    }
}
