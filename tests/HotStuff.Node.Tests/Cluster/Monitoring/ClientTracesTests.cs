using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Tests;

/// <summary>How many spans a client can make a replica record.</summary>
public sealed class ClientTracesTests : IDisposable
{
    private static readonly ClientId Client = new(7101);

    private readonly ManualTime _time = new();
    private readonly ConcurrentQueue<Activity> _spans = new();
    private readonly ActivityContext _parent = new(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);
    private readonly ActivityListener _listener;
    private readonly ClientTraces _traces;

    public ClientTracesTests()
    {
        _traces = new ClientTraces(spansPerSecond: 80, new ReplicaId(0), _time);
        _listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == CommandTraces.SourceName,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = span =>
            {
                if (Equals(span.GetTagItem("hotstuff.client"), CommandTraces.NameOf(Client)))
                    _spans.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public void Dispose() => _listener.Dispose();

    [Fact]
    public void One_address_gets_a_quarter_of_the_budget_and_all_addresses_together_get_no_more_than_the_budget()
    {
        var sequence = 0;
        int Accepted(int address) => Enumerable.Range(0, 100).Count(_ => _traces.TryExpect(new IPAddress(address), Client, ++sequence, _parent));

        Assert.Equal([10, 10, 10, 10, 0], Enumerable.Range(1, 5).Select(Accepted));
        for (var i = 1; i <= sequence; i++)
            Execute(Client, i);
        Assert.Equal(80, _spans.Count);

        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(10, Accepted(5));
    }

    [Fact]
    public void A_context_is_used_once_only_for_its_own_session_and_not_after_its_lifetime()
    {
        _traces.TryExpect(IPAddress.Loopback, Client, 1, _parent);
        _traces.TryExpect(IPAddress.Loopback, Client, 2, _parent);
        _traces.TryExpect(IPAddress.Loopback, new ClientId(7102), 3, _parent);
        _time.Advance(TimeSpan.FromMilliseconds(5));

        Execute(Client, 1);
        Execute(Client, 1);
        Execute(Client, 3);
        _time.Advance(ClientTraces.Lifetime);
        Execute(Client, 2);

        Assert.Equal(["order", "execute Pay"], _spans.Select(span => span.OperationName));
        Assert.Equal(TimeSpan.FromMilliseconds(5), _spans.First().Duration);
        Assert.All(_spans, span => Assert.Equal(_parent.SpanId, span.ParentSpanId));
    }

    [Fact]
    public void A_client_whose_batches_are_all_sampled_gets_no_more_spans_than_the_budget()
    {
        var settings = new TracesSettings(Enabled: true, Sample: 1, Endpoint: null) { MaxSpansPerSecond = 20 };
        var traces = CommandTraces.Create(settings, new ReplicaId(0), _time)!;

        for (var sequence = 1; sequence <= 100; sequence++)
            traces.Received(CommandBatch.Create(Client, sequence, [new byte[] { 1 }]), TimeSpan.Zero);

        Assert.Equal(20, _spans.Count);
    }

    [Fact]
    public async Task A_client_sends_no_context_to_a_replica_that_does_not_ask_for_it()
    {
        var traced = new ClientTraces(spansPerSecond: 80, new ReplicaId(0), _time);
        await using var cluster = await FakeCluster.StartAsync(
            configure: options => options with { Traces = options.Replica.Index == 0 ? traced : null });
        await using var client = await cluster.ConnectToAllAsync();
        using var span = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
        await client.SubmitAsync(new byte[] { 1 });
        var before = cluster.Replicas.Select(BytesBesideBatches).ToArray();

        // A released replica would close the connection. Beside batches, the others get only a session and a reply key's offer.
        const int Commands = 8, ContextBytes = Commands * 24, FramingBytes = 12;
        for (var i = 0; i < Commands; i++)
            await client.SubmitAsync(new byte[] { 2 });

        await Eventually.Holds(() => BytesBesideBatches(cluster[0]) >= before[0] + ContextBytes, "the contexts");
        // A replica that the client did not wait for may have counted the bytes of a batch that it has not recorded yet.
        await Eventually.Holds(
            () => Enumerable.Range(1, 3).All(i => BytesBesideBatches(cluster[i]) <= before[i] + ContextBytes), "no contexts at the others");

        static long BytesBesideBatches(FakeReplica replica) =>
            replica.Listener.BytesReceived - replica.Received.Sum(batch => FramingBytes + batch.Encoded.Length);
    }

    private void Execute(ClientId client, long sequence) =>
        _traces.Executed(new CommandContext { Client = client }, sequence, _time.GetTimestamp(), "Pay", RequestOutcome.Ok);
}
