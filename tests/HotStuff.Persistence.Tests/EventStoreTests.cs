using System.Buffers;
using HotStuff.Consensus;

namespace HotStuff.Persistence.Tests;

public sealed class EventStoreTests
{
    [Fact]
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
