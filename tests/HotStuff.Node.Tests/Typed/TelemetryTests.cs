using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using HotStuff.Crypto;
using Microsoft.AspNetCore.Builder;

namespace HotStuff.Typed.Tests;

/// <summary>Traces and metrics of a typed service.</summary>
public sealed class TelemetryTests
{
    [Fact]
    [Trait("Run", "long")]
    public async Task One_trace_leads_from_the_HTTP_request_to_the_execution_on_each_replica_that_has_tracing_on()
    {
        var trace = ActivityTraceId.CreateRandom();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(trace, spans);
        await using var cluster = await TestCluster.CreateAsync<Till>(new()
        {
            Chain = ChainOptions.Default,
            Configure = (replica, host) => host.Configuration["HotStuff:Traces:Enabled"] = replica < 3 ? "on" : "off",
        });
        await using var web = await WebHost.StartAsync(
            cluster.Client, map: app => app.MapPost("/ring/{cents}", (int cents, TypedClient till) => till.SendAsync(new Ring(cents))));
        web.Http.DefaultRequestHeaders.Add("traceparent", $"00-{trace}-{ActivitySpanId.CreateRandom()}-01");

        // The context is a hint, which a busy replica may read after it has executed one of the commands.
        foreach (var cents in (int[])[1, 2, 3, 4, -1, -2, -3, -4])
            (await web.Http.PostAsync($"/ring/{cents}", content: null)).Dispose();
        await cluster.WhenSameStateAsync();
        await Eventually.Holds(() => spans.Count(span => span.Source.Name == "Microsoft.AspNetCore") == 8);

        var byId = spans.ToDictionary(span => span.SpanId);
        var executions = spans.Where(span => span.OperationName == "execute Ring").ToList();
        Assert.Equal(["r0", "r1", "r2"], executions.Select(span => (string?)span.GetTagItem("hotstuff.replica")).Distinct().Order());
        Assert.Equal(["ok", "refused"], executions.Select(span => (string?)span.GetTagItem("hotstuff.outcome")).Distinct().Order());
        Assert.Equal(executions.Count, spans.Count(span => span.OperationName == "order"));
        Assert.All(executions, execution =>
        {
            Assert.All(execution.TagObjects, tag => Assert.StartsWith("hotstuff.", tag.Key, StringComparison.Ordinal));
            var call = byId[execution.ParentSpanId];
            Assert.Equal(("send Ring", execution.GetTagItem("hotstuff.outcome")), (call.OperationName, call.GetTagItem("hotstuff.outcome")));
            Assert.Equal("Microsoft.AspNetCore", byId[call.ParentSpanId].Source.Name);
        });
    }

    [Fact]
    public async Task A_call_has_a_span_with_its_outcome_and_only_a_failure_is_an_error()
    {
        using var root = new Activity("test").Start();
        var spans = new ConcurrentQueue<Activity>();
        using var listener = Listen(root.TraceId, spans);
        var till = new TypedClient(new InMemoryClient(new Till()));

        await till.ReadAsync(new Takings());
        await till.QueryAsync(new Takings());
        await till.SendAsync(new Ring(-1)).RefusalAsync();
        await till.SendAsync(new Ring(13)).RefusalAsync();

        Assert.Equal(
            ["read Takings ok  Unset", "query Takings ok  Unset", "send Ring refused Invalid Unset", "send Ring failed  Error"],
            spans.Select(span => $"{span.OperationName} {span.GetTagItem("hotstuff.outcome")} {span.GetTagItem("hotstuff.code")} {span.Status}"));
        Assert.Equal([null, null, null, "failed"], spans.Select(span => span.GetTagItem("error.type")));
        Assert.Equal([null, null, "Invalid", null], spans.Select(span => span.GetTagItem("hotstuff.code")));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Commands_queries_and_timers_are_counted_by_declared_name_and_outcome()
    {
        await using var cluster = await TestCluster.CreateAsync<CountedTill>(new() { Chain = ChainOptions.Default, Replicas = 1, Authorities = ["bank"] });
        var client = cluster.As("bank");
        var till = new TypedClient(client);
        var reader = new TypedClient(cluster.As("bank", rights: ClientRights.Read));

        await till.SendAsync(new Ring(1), "first");
        await till.SendAsync(new Ring(1), "first");
        await till.SendAsync(new Ring(2), "first").RefusalAsync();
        await till.SendAsync(new Ring(-1)).RefusalAsync();
        await till.SendAsync(new Ring(13)).RefusalAsync();
        await Assert.ThrowsAsync<HotStuffClientException>(() => reader.SendAsync(new Ring(1)));
        await till.SendAsync(new Undeclared()).RefusalAsync();
        await client.SubmitAsync(new byte[] { 200 });
        await till.QueryAsync(new Takings());
        await till.ReadAsync(new Takings());
        await till.SendAsync(new RingLater(-1));

        await Eventually.Holds(() => Counts().GetValueOrDefault("Ring refused") == 2, "the timer");
        Assert.Equal(
            [
                "(unknown) notUnderstood 2", "Ring denied 1", "Ring failed 1", "Ring ok 1", "Ring refused 2", "Ring repeated 1",
                "Ring requestReused 1", "RingLater ok 1", "Takings ok 2",
            ],
            Counts().Where(count => count.Value > 0 && count.Key != "(tick) ok").Select(count => $"{count.Key} {count.Value}"));
        Assert.Equal(7 * 10, Counts().Count);
    }

    /// <summary>The series of the replica that runs <see cref="CountedTill"/>. Other tests' replicas publish the same instrument.</summary>
    private static SortedDictionary<string, long> Counts()
    {
        var byReplica = new Dictionary<Instrument, SortedDictionary<string, long>>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, listening) =>
        {
            if (instrument.Name == "hotstuff.requests")
                listening.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, count, tags, _) =>
        {
            var labels = new Dictionary<string, object?>(tags.ToArray(), StringComparer.Ordinal);
            byReplica.TryAdd(instrument, new(StringComparer.Ordinal));
            byReplica[instrument][$"{labels["name"]} {labels["outcome"]}"] = count;
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return byReplica.Values.Single(counts => counts.ContainsKey("RingLater ok"));
    }

    private static ActivityListener Listen(ActivityTraceId trace, ConcurrentQueue<Activity> spans)
    {
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "HotStuff" or "Microsoft.AspNetCore",
            Sample = (ref options) => options.Parent.TraceId == trace ? ActivitySamplingResult.AllDataAndRecorded : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.TraceId == trace)
                    spans.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }

    public sealed record Ring(int Cents) : ICommand<int>;

    public sealed record RingLater(int Cents) : ICommand;

    public sealed record Undeclared : ICommand;

    public sealed record Takings : IQuery<int>;

    public class Till : TypedStateMachine
    {
        private readonly Table<string, int> _sums = new("sums");

        public int Apply(Ring ring)
        {
            Refuse(ring.Cents < 0, Problem.Invalid);
            return ring.Cents == 13 ? throw new InvalidOperationException("unlucky") : _sums["all"] = Query(new Takings()) + ring.Cents;
        }

        public int Query(Takings _) => _sums.GetValueOrDefault("all");
    }

    public sealed class CountedTill : Till
    {
        public void Apply(RingLater later) => Schedule(Now, new Ring(later.Cents));
    }
}
