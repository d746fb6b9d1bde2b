using HotStuff.Client.Tests.Support;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Tests;

/// <summary>The tests on a chain whose clients sign their commands.</summary>
[Trait("Run", "long")]
public sealed class SignedEpochTests() : EpochTests(isSigned: true);

/// <summary>The tests on a chain whose clients do not sign, as in data format 1.</summary>
[Trait("Run", "long")]
public sealed class UnsignedEpochTests() : EpochTests(isSigned: false);

/// <summary>A client whose replicas change epochs, or claim to.</summary>
public abstract class EpochTests(bool isSigned)
{
    private static readonly byte[] Command = "put a 1"u8.ToArray();

    [Fact]
    public async Task Replies_of_two_epochs_do_not_add_up_and_nothing_is_lost_between_them()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        await using var client = await cluster.ConnectToAllAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        var submitted = client.SubmitAsync(Command).AsTask();
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 1, "the command");
        var batch = cluster.Replicas.SelectMany(replica => replica.Received).Single();
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 4]);

        cluster[0].Execute(batch);
        await Eventually.Holds(() => client.Statistics.RepliesCounted == 1, "a vote in epoch 0");
        cluster[1].Enter(next);
        cluster[1].Execute(batch);
        await Eventually.Holds(() => cluster[4].Listener.Connections == 1, "a connection to the new replica");
        Assert.False(submitted.IsCompleted);

        // The client retries with each replica that enters epoch 1.
        cluster[2].OnSubmitted = (_, again) => cluster[2].Execute(again);
        cluster[2].Enter(next);
        Assert.Equal(Command, (await submitted.Soon()).Result.ToArray());
        await Eventually.Holds(() => cluster[3].Listener.Connections == 0, "the connection to the replica that left to end");
        await Eventually.Holds(() => client.Statistics.Connected == 4, "connections to all that are left");
        var status = await client.StatusAsync(includeDigest: false, Eventually.Deadline).Soon();
        Assert.Equal([0, 1, 2, 4], status.Select(one => one?.Replica.Index));
    }

    [Fact]
    public async Task In_a_new_epoch_every_replica_gets_a_waiting_batch_as_a_retry()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        await using var client = await cluster.ConnectToAllAsync();
        cluster.Replicas.ForEach(replica => replica.OnSubmitted = (_, _) => { });
        var large = new byte[8_000];
        var submitted = client.SubmitAsync(large).AsTask();
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count) == 1, "the command");
        var batch = cluster.Replicas.SelectMany(replica => replica.Received).Single();
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3, 4]);
        cluster[4].OnSubmitted = (_, _) => { };

        cluster.Replicas.ForEach(replica => replica.Enter(next));
        await Eventually.Holds(() => cluster.Replicas.TrueForAll(replica => replica.Retries.Count > 0), "a retry at every replica");

        // Only the first gateway disseminates the batch.
        await Eventually.Holds(() => cluster.Replicas.Sum(replica => replica.Received.Count - replica.Retries.Count) == 1, "one gateway");
        cluster.Execute(batch);
        Assert.Equal(large, (await submitted.Soon()).Result.ToArray());
    }

    [Fact]
    public async Task The_client_remembers_the_command_size_that_an_earlier_epoch_allowed()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var first = EpochChain.Of(cluster.Genesis);
        var lowered = NextEpoch.Draft(first.Latest, limits: first.Latest.Limits with { MaxCommandBytes = 1024 });
        var next = FakeCluster.Prove(first, lowered, new Height(5), cluster.SignerOf);
        cluster.Replicas.ForEach(replica => replica.Enter(next));

        await using var client = await cluster.ConnectAsync();

        Assert.Equal(cluster.Genesis.Limits.MaxCommandBytes, client.Capabilities.MaxCommandBytesEver());
    }

    [Fact]
    public async Task A_replica_that_shows_false_handovers_is_ignored()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        await using var liars = await FakeCluster.StartAsync(isSigned: isSigned);
        var forged = await liars.NextAsync(EpochChain.Of(liars.Genesis), [0, 1, 2, 3]);
        cluster[3].Shown = () => forged;
        cluster[3].Enter(await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]));

        await using var client = await cluster.ConnectAsync();
        await Eventually.Holds(() => client.Statistics.Malformed > 0, "the forged handover to end a connection");

        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        var options = new ClientOptions { Genesis = cluster.Genesis };
        var status = await HotStuffClient.AskStatusAsync(options, includeDigest: false, TimeSpan.FromSeconds(2));
        Assert.Equal(0, status.Configuration.Epoch.Number);
    }

    [Fact]
    public async Task A_replica_that_does_not_prove_its_epoch_does_not_block_the_client()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3]);
        using var over = new ManualResetEventSlim();
        cluster[0].Shown = () =>
        {
            over.Wait(Eventually.Deadline);
            return next;
        };
        cluster[0].Enter(next);
        // Replica 0 reads no commands while it is stuck, and this client does not retry.
        await using var client = await cluster.ConnectToAllAsync(options => options with { Gateways = GatewayChoice.Sticky, PreferredGateway = 1 });

        cluster.Replicas.ForEach(replica => replica.Enter(next));
        Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());
        over.Set();
    }

    [Fact]
    public async Task Replicas_that_all_have_new_keys_and_addresses_are_found()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var chain = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 3], renewed: [0, 1, 2, 3]);
        cluster.Replicas.ForEach(replica => replica.Enter(chain));
        await using (var client = await cluster.ConnectAsync())
            Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());

        chain = await cluster.NextAsync(chain, [4, 5, 6, 7]);
        var file = Path.GetTempFileName();
        NextEpoch.Draft(chain.UpTo(new(1)).Latest, chain.Latest.Validators).Save(file);
        cluster.Replicas.ForEach(replica => replica.Enter(chain));
        foreach (var old in cluster.Replicas.Take(4))
            await old.DisposeAsync();
        await using (var client = await cluster.ConnectAsync(options => options with { EpochFile = file }))
            Assert.Equal(Command, (await client.SubmitAsync(Command).Soon()).Result.ToArray());

        await using var other = await FakeCluster.StartAsync("other", isSigned: isSigned);
        var problem = await Assert.ThrowsAsync<ConfigurationProblemException>(
            () => other.ConnectAsync(options => options with { EpochFile = file }));
        Assert.Contains("the file is for chain", problem.Message, StringComparison.Ordinal);
        File.Delete(file);
    }

    [Fact]
    public async Task A_new_member_of_a_pending_epoch_reports_how_far_it_has_followed()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var next = await cluster.NextAsync(EpochChain.Of(cluster.Genesis), [0, 1, 2, 4]);
        var file = Path.GetTempFileName();
        next.Latest.Save(file);

        var status = await HotStuffClient.AskStatusAsync(
            new ClientOptions { Genesis = cluster.Genesis, EpochFile = file }, includeDigest: false, TimeSpan.FromSeconds(20)).Soon();
        File.Delete(file);

        var follower = Assert.Single(status.Followers);
        Assert.Equal(4, follower.Replica.Replica.Index);
        Assert.Equal(Epoch.Genesis, status.Configuration.Epoch);
        var executed = follower.Status!.Executed.Number;
        Assert.True(follower.HasCaughtUpWith(new Height(executed + 1_000)));
        Assert.False(follower.HasCaughtUpWith(new Height(executed + 1_001)));
    }

    [Fact]
    public async Task A_proposed_epoch_goes_to_all_replicas_and_each_says_what_it_lacks()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var next = NextEpoch.Draft(EpochChain.Of(cluster.Genesis).Latest, stateMachineVersion: 2)
            .Approve(cluster.SignerOf(cluster.Genesis.Validators[1]));
        cluster[0].OnProposed = proposed => proposed.Digest == next.Digest ? "2 approvals are missing" : "another one";
        await cluster[3].DisposeAsync();

        var options = new ClientOptions { Genesis = cluster.Genesis };
        var answers = await HotStuffClient.ProposeEpochAsync(options, next, TimeSpan.FromSeconds(20)).Soon();

        Assert.Equal([0, 1, 2, 3], answers.Select(answer => answer.Replica.Index));
        Assert.Equal([true, true, true, false], answers.Select(answer => answer.IsReached));
        Assert.Equal(["2 approvals are missing", null, null], answers.Take(3).Select(answer => answer.Problem));
        Assert.NotNull(answers[3].Problem);
    }

    [Fact]
    public async Task The_responses_to_a_proposal_have_their_codes()
    {
        await using var cluster = await FakeCluster.StartAsync(isSigned: isSigned);
        var next = NextEpoch.Draft(EpochChain.Of(cluster.Genesis).Latest, stateMachineVersion: 2)
            .Approve(cluster.SignerOf(cluster.Genesis.Validators[1]));
        Obstacles[] codes = [Obstacles.Approvals | Obstacles.NewKeys, Obstacles.NewValidators, Obstacles.Declined, Obstacles.NewKeys];
        foreach (var (replica, code) in codes.Index())
            cluster[replica].OnProposed = _ => new("r4 must follow the chain first", code);

        var answers = await HotStuffClient.ProposeEpochAsync(new() { Genesis = cluster.Genesis }, next, TimeSpan.FromSeconds(20)).Soon();

        Assert.Equal(codes, answers.Select(answer => answer.Obstacles));
    }
}
