using System.Buffers;
using System.Net;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>The test actor stands in for the executor and the gateway.</summary>
public sealed class ChangePusherTests : ActorTests
{
    private const int CreditInPages = 4;

    private static readonly byte[] Topic = ChangesQuery.TopicOf([]);
    private static readonly byte[] Key = new byte[BatchProof.KeySize];
    private static readonly Signature AnySignature = new(new byte[64]);

    private readonly ManualTime _time = new();
    private readonly ReadingCredit _reading;
    private readonly WaitingQueries _waiting;
    private ReplicatedState _state = null!;
    private QueryScheduler _queries = null!;
    private ChangePusher _pusher = null!;

    public ChangePusherTests()
    {
        var unlimited = new SharedCredit(int.MaxValue);
        _reading = new ReadingCredit(() => CreditInPages, () => 1, 100, () => 0, unlimited, IPAddress.Loopback);
        _waiting = new WaitingQueries(_reading, unlimited, IPAddress.Loopback);
        Start(new KeyValueStore());
    }

    [Fact]
    public void Only_blocks_with_changes_are_pushed_and_all_subscribers_get_the_same_page()
    {
        Subscribe();
        Subscribe();
        Execute(KeyValueCommand.Get("n"u8));
        ExpectNoMsg(TimeSpan.Zero);
        Execute(Counting.Increment);

        var pages = Pages(2);

        Assert.Same(pages[0], pages[1]);
        Assert.Equal((Height.Genesis, new Height(2)), (pages[0]!.Start.After, pages[0]!.Height));
        Assert.Equal("1"u8.ToArray(), Assert.Single(KeyValueChanges.TryReadPage(pages[0]!.Bytes.Span)!.Changes).Value);
    }

    [Fact]
    public void A_subscriber_gets_no_more_pages_than_its_connection_has_credit_for()
    {
        for (var i = 0; i <= CreditInPages; i++)
            Execute(Counting.Increment);
        Subscribe();

        for (var height = 1; height <= CreditInPages; height++)
            Assert.Equal(height, Pages(1)[0]!.Height.Number);
        ExpectNoMsg(TimeSpan.Zero);
        _reading.ReleaseQuery();
        Assert.Equal(CreditInPages + 1, Pages(1)[0]!.Height.Number);
    }

    [Fact]
    public void A_subscription_expires_and_returns_its_credit()
    {
        Subscribe();
        _time.Advance(Frame.SubscriptionLifetime);
        Execute(Counting.Increment);

        ExpectNoMsg(TimeSpan.Zero);
        Assert.False(_waiting.IsUsed);
    }

    [Fact]
    public void A_subscriber_that_is_far_behind_is_declined()
    {
        for (var i = 0; i < ChangePusher.MaxBlocksBehind + 2; i++)
            Execute(Counting.Increment);
        Subscribe();

        Assert.Null(Pages(1)[0]);
        Assert.False(_waiting.IsUsed);
    }

    [Fact]
    public void A_shared_page_goes_neither_to_a_client_without_the_right_nor_to_one_with_a_filter()
    {
        Start(new ScopedFeed(), new ClientAuthorities([Convert.ToHexString(Key)]));
        Execute(UseGrant(client: 1, scope: ""), client: 1);
        Execute(UseGrant(client: 2, scope: "own"), client: 2);
        foreach (var client in new ulong[] { 1, 2, 3 })
            Subscribe(client);

        Assert.Equal(["all"u8.ToArray(), "some"u8.ToArray(), null], Pages(3).Select(page => page?.Bytes.ToArray()));
    }

    [Fact]
    public void A_filter_that_runs_out_of_memory_declines_only_its_subscriber()
    {
        Start(new ScopedFeed(), new ClientAuthorities([Convert.ToHexString(Key)]));
        Execute(UseGrant(client: 1, scope: "huge"), client: 1);
        Execute(UseGrant(client: 2, scope: "own"), client: 2);
        Subscribe(client: 1);
        Subscribe(client: 2);

        Assert.Equal([null, "some"u8.ToArray()], Pages(2).Select(page => page?.Bytes.ToArray()));
    }

    private byte[] UseGrant(ulong client, string scope)
    {
        var grant = ClientGrant.Create(default, Key, Key, "reader", ClientRights.Read, scope, _time.GetUtcNow().AddDays(1), _ => AnySignature);
        return RightsCommand.UseGrant(default, IdOf(client), grant, _ => AnySignature);
    }

    private static ClientId IdOf(ulong client) => Counting.Batch(client, 1).Client;

    private void Start(IStateMachine machine, ClientAuthorities? authorities = null)
    {
        var limits = Crypto.ChainOptions.Default.Limits with { Authorities = authorities };
        _state = new ReplicatedState(machine, limits, default, (_, _, _) => true);
        _queries = new QueryScheduler(_state, Sys.Log, new NodeCounters(), new ResultBacklog(), () => { }) { Time = _time };
        _pusher = new ChangePusher(_state, _queries, new ResultBacklog(), TestActor, TestActor);
    }

    private void Execute(byte[] command, ulong client = 1)
    {
        var height = _state.Height.Next;
        _state.Execute(TestValidators.Four.CreateBlock(
            height.Number, height.Number, Block.GenesisCertificate(default),
            [TestValidators.Batch(client, _state.HighestExecuted(IdOf(client)) + 1, [command])], _time.GetUtcNow()));
        _pusher.OnExecuted();
    }

    private void Subscribe(ulong client = 1)
    {
        _reading.TakeQuery();
        Assert.True(_waiting.TryBegin(Topic.Length));
        var request = new Subscribe { Topic = ByteString.CopyFrom(Topic) };
        _pusher.Add(new Subscriber(request, IdOf(client), Epoch.Genesis, _waiting, _reading, outbox: null!, _time));
    }

    private List<SignablePage?> Pages(int count)
    {
        foreach (var due in ReceiveN(count).Cast<ChangePusher.Due>())
        {
            _pusher.OnDue(due.Subscriber);
            _queries.AnswerNext();
        }

        return [.. ReceiveN(count).Cast<PageRead>().Select(read => read.Page)];
    }

    private sealed class ScopedFeed : IStateMachine, IChangeFeed
    {
        public Height LastChanged => new(1);

        public bool FiltersFor(ClientGrant grant) => grant.Scope.Length > 0;

        public Height? WriteNextPage(ReadOnlySpan<byte> topic, Height after, ClientGrant? grant, IBufferWriter<byte> page)
        {
            if (grant is { Scope: "huge" })
                page.Write(new byte[int.MaxValue]);
            page.Write(grant is null ? "all"u8 : "some"u8);
            return LastChanged;
        }

        public string? WhyDenied(ClientGrant grant, ReadOnlySpan<byte> command, bool isQuery) => null;

        public void Query(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => throw new NotSupportedException();

        public void Snapshot(IBufferWriter<byte> destination) => throw new NotSupportedException();

        public void Restore(ReadOnlySpan<byte> snapshot) => throw new NotSupportedException();
    }
}
