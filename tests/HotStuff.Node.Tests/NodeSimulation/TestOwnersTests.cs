using HotStuff.Crypto;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation.Tests;

/// <summary>Owners and chains in the test kit's clusters and simulations.</summary>
[Trait("Run", "long")]
public sealed class TestOwnersTests : Cluster.Tests.ActorTests
{
    private static readonly string[] Both = ["alpha", "beta"];
    private static readonly FaultSimulationOptions Small = new() { Replicas = 1, Seeds = 1, Authorities = Both };

    private enum Problem { NotAMember }

    [Fact]
    public async Task All_kinds_of_tests_show_the_same_owners_and_version_to_their_first_command()
    {
        const string Expected = "beta of alpha,beta in version 2";
        var chain = new ChainOptions { StateMachineVersion = 2 };
        await using var memory = new InMemoryClient(new Notes()) { Version = 2 };
        await using var alpha = memory.As("alpha");
        await using var real = await TestCluster.CreateAsync<Notes>(new() { Replicas = 1, Chain = chain, Authorities = Both });
        using var scenario = ActorCluster.Start(() => new Notes(), new() { Chain = chain, Authorities = Both });

        Assert.Equal(Expected, await new TypedClient(memory.As("beta")).SendAsync(new Describe()));
        Assert.Equal(Expected, await new TypedClient(real.As("beta")).SendAsync(new Describe()));
        Assert.Equal(Expected, scenario.As("beta").Send(new Describe()).WaitForResponse());
        Assert.Single(scenario.World.Operator.Epochs);
        Simulate(async client => Assert.Equal(Expected, await client.As("beta").SendAsync(new Describe())), Small with { Chain = chain });
    }

    [Fact]
    public async Task A_test_cluster_runs_timers_and_versions_after_its_first_owner_has_replaced_its_key()
    {
        await using var cluster = await TestCluster.CreateAsync<Notes>(
            new() { Replicas = 1, Chain = new ChainOptions { StateMachineVersion = 1 }, Authorities = ["Any Name", "beta"] });
        var beta = new TypedClient(cluster.As("beta"));
        await beta.SendAsync(new Write(1));

        await cluster.ReplaceAuthorityAsync("Any Name");
        await beta.SendAsync(new SetTimer());

        await beta.ChangesAsync().FirstAsync(change => change.Is<Ring, string>(out _, out _)).Soon();
        await cluster.BeginVersionAsync(2);
    }

    [Fact]
    public void A_scenario_enforces_grants_and_reports_only_the_commands_of_the_test()
    {
        using var cluster = ActorCluster.Start(() => new Notes(), new() { Authorities = Both });
        cluster.Subscribe<CommandCommitted>(TestActor, replica: 0);
        var temporary = cluster.As("beta", expiry: cluster.Now.AddDays(1));

        Assert.Equal(TestAuthorities.OwnerOf("beta"), temporary.Send(new Write(1)).WaitForResponse());
        cluster.FastForward(TimeSpan.FromDays(2));

        ExpectMsg<CommandCommitted>();
        ExpectNoMsg(TimeSpan.Zero);
        Assert.All(
            [temporary.Send(new Write(1)), cluster.Send(new Write(1)), cluster.As("alpha", rights: ClientRights.Read).Send(new Write(1))],
            request => Assert.Equal(ClientFailure.Denied, Assert.Throws<HotStuffClientException>(request.WaitForResponse).Reason));
        Assert.Throws<ArgumentException>("authority", () => cluster.As("gamma"));
    }

    [Fact]
    public void A_simulation_finds_a_bug_that_only_one_owner_reaches() =>
        Assert.Contains("a bug", FailureOf(client => client.SendAsync(new Crash()), Small), StringComparison.Ordinal);

    [Fact]
    public void A_simulation_in_which_every_command_is_refused_fails_with_the_reasons_unless_that_is_allowed()
    {
        var open = Small with { Authorities = [], Chain = null };

        Assert.Matches("^No command succeeded.*Write NotAMember.*Authorities", FailureOf(client => client.SendAsync(new Write(1)), open));
        Assert.Matches("^No command succeeded.*Forbidden Denied", FailureOf(client => client.SendAsync(new Forbidden()), Small));
        Assert.Equal(0, Simulate(client => client.SendAsync(new Write(1)), open with { AllowNoSuccess = true }).Succeeded);
    }

    [Fact]
    public void A_simulation_without_commands_fails() =>
        Assert.StartsWith("No command succeeded", FailureOf(client => client.TickAsync(), Small), StringComparison.Ordinal);

    [Fact]
    public void A_repeated_request_counts_once_for_each_owner()
    {
        var report = Simulate(client => Task.WhenAll(Both.Select(owner => client.As(owner).SendAsync(new Write(1), "once"))), Small);

        Assert.Equal((2, 0, "Commands: 2 succeeded (Write: 2), 0 refused."), (report.Succeeded, report.Refused, report.ToString()));
    }

    [Fact]
    public void The_quota_of_a_simulated_chain_holds_in_all_epochs()
    {
        var chain = new ChainOptions { Limits = ChainOptions.Default.Limits with { StorageQuota = 64 * 1024 } };

        var failure = FailureOf(client => client.SendAsync(new Write(70_000)), Small with { Chain = chain, Seeds = 8 });

        Assert.Matches($"^No command succeeded.*Write {RefusedException.StorageQuotaExceeded}", failure);
    }

    [Fact]
    public void An_unknown_owner_or_a_denied_invariant_fails_at_once()
    {
        var denied = Assert.Throws<TestKitException>(() => FaultSimulation.Run(
            () => new Notes(), () => new Calls(client => client.TickAsync(), client => client.SendAsync(new Forbidden())), Small));

        Assert.Contains("fails the check Invariant", denied.Message, StringComparison.Ordinal);
        Assert.Contains("Add 'gamma' to", FailureOf(client => client.As("gamma").TickAsync(), Small), StringComparison.Ordinal);
        Assert.Throws<ArgumentException>("client", () => new TypedClient(new InMemoryClient(new Notes())).As("alpha"));
    }

    private static FaultSimulationReport Simulate(Func<TypedClient, Task> request, FaultSimulationOptions options) =>
        FaultSimulation.RunWithReport(() => new Notes(), () => new Calls(request, _ => Task.CompletedTask), options);

    private static string FailureOf(Func<TypedClient, Task> request, FaultSimulationOptions options) =>
        Assert.Throws<TestKitException>(() => Simulate(request, options)).Message.Split('\n')[0];

    public sealed record Write(int Length) : ICommand<string>;

    public sealed record Describe : ICommand<string>;

    public sealed record SetTimer : ICommand<int>;

    public sealed record Ring : ICommand<string>;

    public sealed record Crash : ICommand<int>;

    public sealed record Forbidden : ICommand<int>;

    private sealed class Notes : TypedStateMachine
    {
        private static readonly string Beta = TestAuthorities.OwnerOf("beta");

        private readonly Table<string, string> _notes = new("notes");

        public override int LatestVersion => 2;

        public string Apply(Describe describe) =>
            $"{Caller!.OwnerName} of {string.Join(',', ChainOwners.Select(owner => owner.Name))} in version {Version}";

        public int Apply(SetTimer set)
        {
            Schedule(Now, new Ring());
            return 0;
        }

        public string Apply(Ring ring) => _notes["timer"] = "has rung";

        public string Apply(Write write)
        {
            Refuse(Caller is null, Problem.NotAMember);
            _notes[Caller.Owner] = new string('x', write.Length);
            return Caller.Owner;
        }

        public int Apply(Crash crash) => Caller?.Owner == Beta ? throw new InvalidOperationException("a bug") : 0;

        public int Apply(Forbidden forbidden) => 0;

        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;

        protected override string? WhyDenied(ClientGrant grant, object request) => request is Forbidden ? "nobody may" : null;
    }

    private sealed class Calls(Func<TypedClient, Task> request, Func<TypedClient, Task> check) : IWorkload
    {
        public Task RequestAsync(TypedClient client, Random random) => request(client);

        public Task CheckAsync(TypedClient client) => check(client);
    }
}
