using System.Buffers;
using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;
using HotStuff.TestKit;

namespace HotStuff.Persistence.Tests;

public sealed class EventStoreTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task Random_and_damaged_requests_throw_nothing_and_run_alike_twice()
    {
        var (requests, succeeded) = (new RandomRequests(6), new HashSet<EventOperation>());
        var chain = new InMemoryClient(new RunTwice(() => new EventStore()));
        for (var step = 1; step < 20_000; step++)
        {
            // RunTwice copies the state for each command, so only the first steps use it.
            chain = step % 500 == 0 ? new InMemoryClient(new EventStore()) : chain;
            var (operation, bytes) = requests.Next();
            byte[] statuses = [(await chain.ReadAsync(bytes)).Result.Span[0], (await chain.QueryAsync(bytes)).Result.Span[0]];
            if (statuses.Contains((byte)EventStatus.Ok))
                succeeded.Add(operation);
        }

        Assert.Equal(RandomRequests.Operations, succeeded.Order());
    }

    // The digest comes from RandomRequests.cs, compiled against the libraries of 0.3.0.
    [Fact]
    public void Before_typed_format_3_all_requests_have_the_results_and_effects_of_the_last_release() =>
        Assert.Equal("460EE7A25F037202255CAF8AB8FFA1C7B8D20D133644157E0B41131520973B34", new RandomRequests(7).Digest());

    /// <summary>Replicas with another digest diverge from those of 0.4.0, so a change needs a new typed format.</summary>
    [Theory]
    [InlineData(null, "0e39661885c55f8039b35adf4e930ffd")]
    [InlineData(64L << 10, "176740d2e0bbefd031d6ef0e33440cbc")]
    public async Task Typed_format_3_keeps_the_results_and_effects_of_all_requests(long? quota, string digest)
    {
        var (requests, output, statuses) = (new RandomRequests(7), new ArrayBufferWriter<byte>(), new HashSet<EventStatus>());
        for (var run = 0; run < 10; run++)
        {
            var store = new EventStore();
            var chain = InFormat3(store, quota);
            // The random requests alone would not reach the quota.
            await chain.ReadAsync(Request(EventOperation.Upload, "ballast").Number(0).Bytes(new byte[58_000]).Memory);
            for (var step = 0; step < 2000; step++)
            {
                var result = (await chain.ReadAsync(requests.Next().Bytes)).Result;
                statuses.Add((EventStatus)result.Span[0]);
                output.Write(result.Span);
            }

            store.Snapshot(output);
        }

        Assert.Equal(quota is not null, statuses.Contains(EventStatus.QuotaExceeded));
        Assert.Equal(digest, DigestOf(output));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Typed_format_4_stores_the_full_digest_of_a_write_and_recognizes_retries_of_earlier_formats(int format)
    {
        var (store, state) = (new EventStore(), new ArrayBufferWriter<byte>());
        var chain = new InMemoryClient(store) { TypedFormat = format };
        var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[200]);
        var write = new WireWriter().Text("writer").Number(0).Text("").Number(0).Bytes(events.Span);
        var append = Request(EventOperation.Append, "a").Raw(write.Span).Memory;

        await chain.SubmitAsync(append);
        chain.TypedFormat = 4;
        var retry = await chain.SubmitAsync(append);

        store.Snapshot(state);
        Assert.Equal(EventStatus.Ok, (EventStatus)retry.Result.Span[0]);
        Assert.Equal(format == 4, state.WrittenSpan.IndexOf(SHA256.HashData(write.Span)) >= 0);
    }

    // Random requests include no import, and leave too few events for a deletion in steps.
    [Fact]
    public async Task Typed_format_3_keeps_its_state_after_an_import_and_after_each_step_of_a_long_deletion()
    {
        var (store, states) = (new EventStore(), new ArrayBufferWriter<byte>());
        var chain = InFormat3(store, quota: 1 << 20);

        for (var offset = 0; offset < 700; offset++)
        {
            var imported = new ImportedEvent("a", Sequence: 5 + offset, Ticks: 1000 + offset, ["tag"], new byte[200]);
            await RunAsync(Request(EventOperation.Import, "").Number(offset).Text("").Number(0).Bytes(imported.Write().Span));
        }

        await RunAsync(Request(EventOperation.ImportHighest, "b").Number(9));
        store.Snapshot(states);
        foreach (var isUnfinished in (bool[])[true, false])
        {
            Assert.Equal(isUnfinished, (await RunAsync(Request(EventOperation.Delete, "a").Number(700))).Flag());
            store.Snapshot(states);
        }

        Assert.Equal("18fb65684ea40da1f70680becc95bbaf", DigestOf(states));

        async Task<WireReader> RunAsync(WireWriter command)
        {
            var result = (await chain.ReadAsync(command.Memory)).Result;
            Assert.Equal(EventStatus.Ok, (EventStatus)result.Span[0]);
            return new WireReader(result[1..]);
        }
    }

    [Theory]
    [InlineData("mine", ClientRights.Read, "", "shop", true, false)]
    [InlineData("mine", ClientRights.Write, "", "shop", false, true)]
    [InlineData("mine", ClientRights.Read | ClientRights.Write, "shop", "shop", true, true)]
    [InlineData("mine", ClientRights.Read | ClientRights.Write, "shop", "shopping", false, false)]
    [InlineData("mine", ClientRights.Read | ClientRights.Write, "", "KEY/shop", true, true)]
    [InlineData("other", ClientRights.Read | ClientRights.Write, "", "KEY/shop", true, false)]
    public async Task Rights_scope_and_owner_decide_who_reads_and_writes_a_space(
        string authority, ClientRights rights, string scope, string space, bool reads, bool writes)
    {
        var chain = new InMemoryClient(new EventStore());
        // A space is named after the member's id, whatever its current key.
        chain.ReplaceAuthority("mine");
        var client = chain.As(authority, rights: rights, scope: scope);
        space = space.Replace("KEY", TestAuthorities.OwnerOf("mine"), StringComparison.Ordinal);
        foreach (var operation in Enum.GetValues<EventOperation>())
        {
            var denial = await Record.ExceptionAsync(() => client.ReadAsync(Request(operation, "a", space).Memory));
            Assert.Equal(operation < EventOperation.Append ? reads : writes, denial is null);
        }
    }

    [Fact]
    public void Abandoned_uploads_are_removed_but_those_of_snapshots_stay_unchanged()
    {
        var store = new EventStore();
        Upload("kept", 0, 1);
        Upload("abandoned", 0, 1);
        Assert.Equal(EventStatus.Missing, Save(sequence: 1, uploaded: 2));
        Assert.Equal(EventStatus.Ok, Save(sequence: 1, uploaded: 1));
        Assert.Equal(EventStatus.Missing, Save(sequence: 2, uploaded: 2));
        Assert.Equal(EventStatus.Malformed, Upload("kept", 2, 100_000));
        Assert.Equal([7], Download("abandoned"));

        Upload("new", 0, 100_002);
        Upload("new", 1, 100_002);

        Assert.Empty(Download("abandoned"));
        Assert.Equal([7, 8], Download("kept"));

        EventStatus Upload(string name, int position, long height) =>
            Apply(store, Request(EventOperation.Upload, name).Number(position).Bytes([7]).Span, height);
        EventStatus Save(int sequence, int uploaded) =>
            Apply(store, Request(EventOperation.SaveSnapshot, "a").Number(sequence).Number(0).Text("kept").Number(uploaded).Bytes([8]).Span, 2);
        byte[] Download(string name) => Query(store, Request(EventOperation.Download, name).Number(0).Span)[1..];
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [Trait("Run", "long")]
    public void The_shortest_write_that_is_accepted_stores_at_most_ten_times_its_length(int tagCount)
    {
        var (store, state) = (new EventStore(), new ArrayBufferWriter<byte>());
        string[] tags = [.. Enumerable.Range(0, tagCount).Select(tag => $"{(char)tag}")];

        var accepted = Enumerable.Range(0, 500).Select(step => Append(10 * step)).First(write => Apply(store, write.Span, 1) == EventStatus.Ok);

        store.Snapshot(state);
        Assert.InRange(state.WrittenCount, 1, 10 * accepted.Length);

        WireWriter Append(int payloadBytes) => Request(EventOperation.Append, new string('i', 512), new string('s', 192))
            .Text(new string('w', 64)).Number(0).Text("").Number(0)
            .Bytes(Enumerable.Range(1, 100).Aggregate(new WireWriter(), (to, i) => to.Number(i).Tags(tags).Bytes(new byte[payloadBytes])).Span);
    }

    [Fact]
    public void A_replica_that_is_ahead_responds_alike_and_one_that_is_behind_says_so()
    {
        var store = new EventStore();
        var page = Request(EventOperation.Page, "").Number((long)EventIndex.All).Number(1).Number(1);
        var growth = Request(EventOperation.Growth, "").Number(0).Number(0).Number(1);
        Assert.Equal([(byte)EventStatus.Missing], Query(store, page.Span));

        Assert.Equal(ReadAfterAppend(1), ReadAfterAppend(2));

        byte[] ReadAfterAppend(int height)
        {
            var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[100]);
            var append = Request(EventOperation.Append, $"{height}").Text("writer").Number(0).Text("").Number(0).Bytes(events.Span);
            Assert.Equal(EventStatus.Ok, Apply(store, append.Span, height));
            return [.. Query(store, page.Span), .. Query(store, growth.Span)];
        }
    }

    private static InMemoryClient InFormat3(EventStore store, long? quota) =>
        new(store, new() { TypedFormat = 3, StorageQuota = quota }, new ManualTime(DateTimeOffset.UnixEpoch.AddYears(57))) { TypedFormat = 3 };

    private static string DigestOf(ArrayBufferWriter<byte> bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes.WrittenSpan), 0, 16);

    private static WireWriter Request(EventOperation operation, string name, string space = "s") =>
        new WireWriter().Number((long)operation).Text(space).Text(name);

    private static EventStatus Apply(IStateMachine machine, ReadOnlySpan<byte> command, long height)
    {
        var result = new ArrayBufferWriter<byte>();
        machine.Apply(new CommandContext { Height = new Height(height) }, command, result);
        return (EventStatus)result.WrittenSpan[0];
    }

    private static byte[] Query(IStateMachine machine, ReadOnlySpan<byte> query)
    {
        var result = new ArrayBufferWriter<byte>();
        machine.Query(query, result);
        return result.WrittenSpan.ToArray();
    }
}
