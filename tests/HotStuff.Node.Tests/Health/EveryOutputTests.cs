using System.Net;
using System.Text.Json;
using System.Text.RegularExpressions;
using HotStuff.ClientProtocol;
using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using static HotStuff.Client.ReplicaCondition;

namespace HotStuff.Web.Tests;

/// <summary>For each code, all outputs of replica 1 of four say the same.</summary>
[Trait("Run", "long")]
public sealed class EveryOutputTests : Akka.TestKit.Xunit2.TestKit
{
    private static readonly NamedRequest Pay = new(CallKind.Command, "Pay", "beta", new Height(22));

    private static readonly Dictionary<ReplicaCondition, (string Text, string Verdict, Func<NodeReport, NodeReport?> Change)> Own = new()
    {
        [NotRunning] = ("not running", "", report => null),
        [NoAnswer] = ("no answer", "", report => null),
        [Starting] = ("starting", "degraded", report => report with { Protocol = null }),
        [Stopping] = ("stopping", "degraded", report => report with { Status = report.Status with { IsStopping = true } }),
        [Paused] = ("an operator paused it", "degraded", report => report),
        [NoSigner] = ("waiting for the signer", "degraded", report => report),
        [Removed] = ("removed from the chain", "unknown", report => report),
        [NotInEpoch] = ("no validator of epoch 0", "healthy", report => SampleNode.WithPeers(report, [0, 1, 2, 3])),
        [Diverged] = ("at block 7", "degraded", report => report with { Status = report.Status with { DivergedAt = new Height(7) } }),
        [OtherHistory] = ("in another history", "unknown", report => SampleNode.WithPeers(report, [0]) with { Foreign = SampleNode.Set(2, 3) }),
        [TooFewPeers] = ("too few replicas (1, and needs 2)", "noQuorum", report => SampleNode.WithPeers(report, [0])),
        [SilentPeers] = ("silent (hears 1, and needs 2)", "noQuorum", report => SampleNode.WithPeers(report, [0], silent: [2, 3])),
        [Blank] = ("without data", "degraded", report => report with { Protocol = report.Protocol! with { IsBlank = true, IsRemembering = true } }),
        [Recovering] = ("recovering", "degraded", report => report with { Protocol = report.Protocol! with { IsRemembering = true } }),
        [LostVotes] = ("beyond view 9", "degraded", report => report with { Protocol = report.Protocol! with { Floor = new View(9) } }),
        [WrongClock] = ("15 s behind", "degraded", report => report with { Protocol = report.Protocol! with { ClockDifference = Seconds(15) } }),
        [Behind] = ("101 blocks behind", "degraded", report => report with { Status = report.Status with { Committed = new Height(109) } }),
        [NoProgress] = ("busy for 6 s", "degraded", report => report with { Busy = new(Seconds(6), null, IsStarting: false) }),
        [Stalled] = ("commands have waited for 31 s", "stalled", report => report with { Stalled = Seconds(31) }),
        [Hung] = (
            "the command Pay of beta at block 22 has been running for 6 s",
            "stalled",
            report => report with { Busy = new(Seconds(6), Pay, IsStarting: false), Status = report.Status with { Hung = Pay } }),
        [GatewayDenied] = ("gateway has no valid grant", "healthy", report => report),
        [GatewayCutOff] = ("gateway reaches too few", "healthy", report => report),
        [ClientDenied] = ("client has no valid grant", "healthy", report => report),
        [ClientCutOff] = ("client reaches too few", "healthy", report => report),
        [ResponsesNearlyFull] = ("take 700 of 900 bytes", "healthy", report => report with { Responses = [new("all", "withId", 700, 900)] }),
        [StateInMemory] = ("response quota", "healthy", report => report),
        [PrivateValuesDegraded] = ("private values are missing (2): a.example is not reachable", "healthy", report => report),
        [TimerFailed] = ("the timer ChargeRent has failed, and will be retried (failures: 3)", "healthy", report => report),
        [LastVoteNotNoted] = ("an old copy of its data directory: the folder is read-only", "healthy", report => report),
    };

    private static readonly Dictionary<ReplicaCondition, (string State, string Verdict, Func<NodeReport, NodeReport> Change)> OfPeer = new()
    {
        [Disconnected] = ("disconnected", "degraded", report => SampleNode.WithPeers(report, [0, 2])),
        [Silent] = ("silent", "degraded", report => SampleNode.WithPeers(report, [0, 2], silent: [3])),
        [OtherHistory] = ("notReady", "degraded", report => SampleNode.WithPeers(report, [0, 2]) with { Foreign = SampleNode.Set(3) }),
        [Equivocated] = ("equivocated", "degraded", report => report with { Status = report.Status with { Equivocators = [new(3)] } }),
        [Slow] = ("working", "healthy", report => report with { Status = report.Status with { SlowValidators = [new(3)] } }),
    };

    public static TheoryData<string> OwnCodes => [.. Own.Keys.Select(Names.Of)];

    public static TheoryData<string> PeerCodes => [.. OfPeer.Keys.Select(Names.Of)];

    [Fact]
    public void Every_code_is_compared_here_unless_it_has_only_one_output() => Assert.Equal(
        [Ready, NotReady, ClockDiffers, NewValidator, Unreadable],
        Enum.GetValues<ReplicaCondition>().Except(Own.Keys).Except(OfPeer.Keys));

    [Fact]
    public void The_manual_lists_every_code_of_a_replica() => Assert.All(
        Enum.GetValues<ReplicaCondition>().Where(code => code is > NotReady and < Unreadable),
        code => Assert.Contains($"`{Names.Of(code)}`", Checkout.Read("docs/reference/http-api.md"), StringComparison.Ordinal));

    [Theory]
    [Trait("Run", "long")]
    [MemberData(nameof(OwnCodes))]
    public async Task All_outputs_show_a_finding_of_the_node_in_the_same_words(string name)
    {
        var code = Enum.Parse<ReplicaCondition>(name, ignoreCase: true);
        await using var server = await ServerUnderTest.StartAsync(code is GatewayDenied or GatewayCutOff ? FailingClient(code) : null);
        await using var hosted = code is ClientDenied or ClientCutOff ? FailingClient(code) : null;
        var node = server.Node;
        node.OwnClients.Host.Watch(hosted is null ? null : new ClientHealth(hosted));
        await ArrangeAsync(node, code);

        var health = await new NodeObserver(node, TimeProvider.System).CheckAsync();

        var finding = Assert.Single(health.Findings);
        var isReady = code is ResponsesNearlyFull or StateInMemory or PrivateValuesDegraded or TimerFailed or LastVoteNotNoted;
        Assert.Equal(code, finding.Code);
        Assert.Contains(Own[code].Text, finding.Text, StringComparison.Ordinal);

        using var probe = await server.SendAsync(HttpMethod.Get, "/readyz");
        var readyz = await probe.Content.ReadFromJsonAsync<JsonElement>();
        Assert.Equal(isReady ? HttpStatusCode.OK : HttpStatusCode.ServiceUnavailable, probe.StatusCode);
        Assert.Equal(isReady ? null : finding.Text, readyz.GetProperty("reason").GetString());
        if (!isReady)
            AssertShows(finding, readyz);

        var metrics = await server.Client.GetStringAsync("/metrics");
        Assert.Matches($"\nhotstuff_ready{{[^}}]*}} {(isReady ? 1 : 0)}", metrics);
        Assert.Equal([name], metrics.Split('\n').Where(line => line.StartsWith("hotstuff_finding{", StringComparison.Ordinal)).Select(line => line.Split('"')[1]));

        var host = ReplicaHealthCheck.ResultOf(health.Findings);
        Assert.Equal((isReady ? HealthStatus.Degraded : HealthStatus.Unhealthy, $"{finding}"), (host.Status, host.Description));

        var log = new HealthLog(observer: null!, Sys.Log, TimeProvider.System);
        log.Note(health.Findings);
        await EventFilter.Warning($"{(isReady ? "" : "not ready: ")}{finding}")
            .ExpectAsync(code == PrivateValuesDegraded ? 0 : 1, () => Task.Run(() => log.Note(health.Findings)));

        // Other processes get neither the other notices, nor the words that the node has added.
        var status = StatusOf(node, health.Report is null ? null : health.ToStatus(), Good, Good);
        var shown = code == NotRunning ? new(NoAnswer) : code == Hung ? finding : finding with { Detail = null };
        Assert.Equal(isReady && code is not (PrivateValuesDegraded or TimerFailed) ? [] : [$"  r1: {shown}"], status.Lines().Skip(1));
        if (health.Report is null)
            return;

        var page = await server.Client.GetFromJsonAsync<JsonElement>("/api/v1/node");
        Assert.Equal(isReady, page.GetProperty("ready").GetBoolean());
        Assert.Equal(Own[code].Verdict, page.GetProperty("health").GetProperty("verdict").GetString());
        AssertShows(finding, page.GetProperty("health"));
        // The other findings tell the node something about its peers, which these do not report here.
        if (Own[code].Verdict is "healthy" or "degraded" && code != NotInEpoch)
            Assert.Equal(status.Verdict.Headline, page.GetProperty("health").GetProperty("headline").GetString());
    }

    [Theory]
    [MemberData(nameof(PeerCodes))]
    public async Task All_outputs_show_a_finding_about_a_peer_and_the_node_stays_ready(string name)
    {
        var code = Enum.Parse<ReplicaCondition>(name, ignoreCase: true);
        var (finding, (state, verdict, change)) = (new Finding(code), OfPeer[code]);
        await using var server = await ServerUnderTest.StartAsync();
        server.Node.Report = change(server.Node.Report! with { Responses = [] });

        var page = (await server.Client.GetFromJsonAsync<JsonElement>("/api/v1/node")).GetProperty("health");

        var peer = page.GetProperty("replicas")[3];
        AssertShows(finding, peer);
        Assert.Equal((state, verdict), (peer.GetProperty("state").GetString(), page.GetProperty("verdict").GetString()));
        Assert.Contains("\"ready\"", await server.Client.GetStringAsync("/readyz"), StringComparison.Ordinal);
        Assert.Matches(
            $"{Regex.Escape("hotstuff_validator_working{")}[^}}]*validator=\"r3\"}} {(finding.FailsReadiness ? 0 : 1)}",
            await server.Client.GetStringAsync("/metrics"));

        // A caller believes f+1 witnesses. Where the peer is absent for the node, it gives the caller no status either.
        var witness = server.Node.Report.Status with { PendingCommands = 0 };
        var status = StatusOf(server.Node, witness, witness, finding.FailsReadiness ? null : Good, code == OtherHistory);
        Assert.Equal(status.Verdict.Headline, page.GetProperty("headline").GetString());
        Assert.Equal(status.Verdict.Text, page.GetProperty("text").GetString());
        Assert.Equal([$"  r3: {(code is Disconnected or Silent ? new(NoAnswer) : finding)}"], status.Lines().Skip(1));
    }

    private static NodeStatus Good => new() { Replica = default, View = default, Leader = default, Committed = default, Executed = default };

    private static TimeSpan Seconds(int count) => TimeSpan.FromSeconds(count);

    private static void AssertShows(Finding finding, JsonElement owner) => Assert.Equal(
        new FindingView(Names.Of(finding.Code), finding.Text, finding.NextStep, finding.FailsReadiness),
        Assert.Single(owner.GetProperty("findings").Deserialize<FindingView[]>(JsonSerializerOptions.Web)!));

    private static ChainHealth StatusOf(FakeNode node, NodeStatus? r1, NodeStatus r2, NodeStatus? r3, bool isR3Foreign = false)
    {
        var arrived = new[] { Good, r1, r2, r3 }.Select((one, i) => one is null ? null : WireValues.Status(new(i), WireValues.ToWire(0, one)));
        return new(new ChainStatus(node.Configuration, [.. arrived]) { InOtherHistory = isR3Foreign ? [new(3)] : [] }, OwnerNames.None);
    }

    private static ReconnectingClient FailingClient(ReplicaCondition code)
    {
        var needsGrant = code is GatewayDenied or ClientDenied;
        var limits = ChainOptions.Default.Limits with { Authorities = needsGrant ? new([TestAuthorities.OwnerOf("bank")]) : null };
        var genesis = KeyGenerator.Create("test", 4, new() { Limits = limits }).Genesis;
        return new ReconnectingClient(new ClientOptions { Genesis = genesis }) { WhyUnreachable = () => "the ports are closed" };
    }

    private static async Task ArrangeAsync(FakeNode node, ReplicaCondition code)
    {
        var report = Own[code].Change(node.Report! with { Responses = [] });
        node.Answer = _ => report is null ? throw new OperationCanceledException() : Task.FromResult(report);
        (node.SignerProblem, node.WouldMoveToDisk, node.IsRemoved) = (code == NoSigner ? "it is away" : null, code == StateInMemory, code == Removed);
        // Values that are only set aside are no finding.
        node.Counters.Values = code == PrivateValuesDegraded ? new(2, 0, ["a.example is not reachable"], []) : new(0, SetAside: 3, [], []);
        node.LastVoteProblem = code == LastVoteNotNoted ? "the folder is read-only" : null;
        ((SampleNode.Labels)node.Counters.Requests!.Labels).FailedTimer = code == TimerFailed ? new("ChargeRent", 3) : null;
        if (code == Paused)
            node.Pause();
        if (code == NotRunning)
            await node.StartOwnSystem().Terminate();
        if (code == NotInEpoch)
            node.Self = new ReplicaId(7);
    }
}
