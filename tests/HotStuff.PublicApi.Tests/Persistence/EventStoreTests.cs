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

    [Theory]
    [InlineData(3, 4)]
    [InlineData(4, 4)]
    [InlineData(3, Latest.Format)]
    [InlineData(Latest.Format, Latest.Format)]
    public async Task From_format_4_a_write_has_its_full_digest_and_retries_of_earlier_formats_are_recognized(int format, int later)
    {
        var (store, state) = (new EventStore(), new ArrayBufferWriter<byte>());
        var chain = new InMemoryClient(store) { TypedFormat = format };
        var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[200]);
        var write = new WireWriter().Text("writer").Number(0).Text("").Number(0).Bytes(events.Span);
        var append = Request(EventOperation.Append, "a").Raw(write.Span).Memory;

        await chain.SubmitAsync(append);
        chain.TypedFormat = later;
        var retry = await chain.SubmitAsync(append);

        store.Snapshot(state);
        Assert.Equal(EventStatus.Ok, (EventStatus)retry.Result.Span[0]);
        Assert.Equal(format >= 4, state.WrittenSpan.IndexOf(SHA256.HashData(write.Span)) >= 0);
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

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [Trait("Run", "long")]
    public void The_shortest_write_that_is_accepted_stores_at_most_ten_times_its_length(int tagCount)
    {
        var (store, state) = (new EventStore(), new ArrayBufferWriter<byte>());
        var limits = new ProtocolLimits { MaxCommandBytes = 500_000 };
        string[] tags = [.. Enumerable.Range(0, tagCount).Select(tag => $"{(char)tag}")];

        var accepted = Enumerable.Range(0, 500).Select(step => Append(10 * step)).First(write => Submit(new InMemoryClient(store, limits), write) == EventStatus.Ok);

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
        var chain = new InMemoryClient(store);
        var page = Request(EventOperation.Page, "").Number((long)EventIndex.All).Number(1).Number(1);
        var growth = Request(EventOperation.Growth, "").Number(0).Number(0).Number(1);
        Assert.Equal([(byte)EventStatus.Missing], Query(store, page.Span));

        Assert.Equal(ReadAfterAppend(1), ReadAfterAppend(2));

        byte[] ReadAfterAppend(int height)
        {
            var events = new WireWriter().Number(1).Tags([]).Bytes(new byte[100]);
            var append = Request(EventOperation.Append, $"{height}").Text("writer").Number(0).Text("").Number(0).Bytes(events.Span);
            Assert.Equal(EventStatus.Ok, Submit(chain, append));
            return [.. Query(store, page.Span), .. Query(store, growth.Span)];
        }
    }

    internal static WireWriter Request(EventOperation operation, string name, string space = "s") =>
        new WireWriter().Number((long)operation).Text(space).Text(name);

    // A chain in memory executes at once.
    private static EventStatus Submit(InMemoryClient chain, WireWriter command) =>
        (EventStatus)chain.ReadAsync(command.Memory).GetAwaiter().GetResult().Result.Span[0];

    internal static byte[] Query(IStateMachine machine, ReadOnlySpan<byte> query)
    {
        var result = new ArrayBufferWriter<byte>();
        machine.Query(query, result);
        return result.WrittenSpan.ToArray();
    }
}
