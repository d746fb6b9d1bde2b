using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>Clients with rights, on real nodes.</summary>
public sealed class RightsTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("hotstuff-rights-");
    private readonly ClientKey _authority;
    private readonly ClientKey _next;

    public RightsTests()
    {
        _authority = ClientKey.Create(FileOf("authority.key"));
        _next = ClientKey.Create(FileOf("next.key"));
    }

    public void Dispose()
    {
        _authority.Dispose();
        _next.Dispose();
        _directory.Delete(recursive: true);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_grant_still_applies_after_its_session_was_evicted()
    {
        await using var nodes = await StartAsync(Limits with { MaxSessions = 2 });
        await using var alice = await HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = Grant(nodes, "alice", "a/") });
        var first = alice.ClientId;
        await alice.SubmitAsync(KeyValueCommand.Put("a/1"u8, "x"u8));
        Assert.Equal(
            "x"u8.ToArray(),
            KeyValueResult.TryRead((await alice.QueryAsync(KeyValueCommand.Get("a/1"u8))).Result)!.Value.ToArray());
        foreach (var refused in new Func<Task>[]
        {
            () => alice.SubmitAsync(KeyValueCommand.Put("b/1"u8, "x"u8)).AsTask(),
            () => alice.QueryAsync(KeyValueCommand.Get("b/1"u8)),
        })
        {
            var denied = await Assert.ThrowsAsync<HotStuffClientException>(refused);
            Assert.Equal(
                (ClientFailure.Denied, "denied: alice may use keys that begin with \"a/\" and no others"),
                (denied.Reason, denied.Message));
        }

        var unproven = await Assert.ThrowsAsync<HotStuffClientException>(() => alice.ReadWithProofAsync("a/1"u8.ToArray()));
        Assert.Equal("denied: a proof may show other keys than those that begin with \"a/\"", unproven.Message);

        await ForgetSessionsAsync(nodes);
        var read = await alice.ReadAsync(KeyValueCommand.Get("a/1"u8));
        Assert.Equal("x"u8.ToArray(), KeyValueResult.TryRead(read.Result)!.Value.ToArray());
        Assert.NotEqual(first, alice.ClientId);

        await ForgetSessionsAsync(nodes);
        Assert.Equal(
            "x"u8.ToArray(),
            KeyValueResult.TryRead((await alice.QueryAsync(KeyValueCommand.Get("a/1"u8))).Result)!.Value.ToArray());
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_client_that_was_idle_uses_its_grant_in_a_new_session_before_it_writes_or_asks()
    {
        var time = new ManualTime();
        await using var nodes = await StartAsync(Limits with { MaxSessions = 2 });
        await using var alice = await HotStuffClient.ConnectAsync(
            nodes.ClientOptions with { Credentials = Grant(nodes, "alice", "a/"), TimeProvider = time });
        // Only the client's clock advances. After a minute in total, it would refuse the reply keys that the replicas still use.
        var idle = TimeSpan.FromSeconds(11);
        for (var i = 0; i < 2; i++)
        {
            time.Advance(idle);
            await ForgetSessionsAsync(nodes);
            await alice.SubmitAsync(KeyValueCommand.Put("a/1"u8, "x"u8)).Soon();

            time.Advance(idle);
            await ForgetSessionsAsync(nodes);
            var answers = await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => alice.QueryAsync(KeyValueCommand.Get("a/1"u8)))).Soon();
            Assert.All(answers, answer => Assert.Equal("x"u8.ToArray(), KeyValueResult.TryRead(answer.Result)!.Value.ToArray()));
        }
    }

    private async Task ForgetSessionsAsync(TestNodes nodes)
    {
        for (var i = 0; i < 3; i++)
        {
            await using var other = await HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = Grant(nodes, "bob", "b/") });
            await other.SubmitAsync(KeyValueCommand.Put("b/1"u8, "x"u8));
        }
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_client_whose_grant_does_not_hold_cannot_connect_and_one_without_any_is_told_why()
    {
        await using var nodes = await StartAsync(Limits);
        var expired = Grant(nodes, "alice", "", DateTimeOffset.UtcNow.AddDays(-1));
        var denied = await Assert.ThrowsAsync<HotStuffClientException>(
            () => HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = expired }));
        Assert.Equal(ClientFailure.Denied, denied.Reason);
        Assert.StartsWith("denied: the rights of alice ended on ", denied.Message);
        Assert.Equal(1, (await nodes.StatusAsync()).Max(status => status!.CommandsExecuted));

        await using var nobody = await nodes.ConnectAsync();
        denied = await Assert.ThrowsAsync<HotStuffClientException>(() => nobody.SubmitAsync(KeyValueCommand.Noop([])).AsTask());
        Assert.Equal("denied: the session uses no grant: give the client its key and grant", denied.Message);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task With_the_epoch_the_authorities_change_and_grants_of_the_old_ones_end()
    {
        await using var nodes = await StartAsync(Limits);
        await using var alice = await HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = Grant(nodes, "alice", "") });
        await alice.SubmitAsync(KeyValueCommand.Put("a"u8, "x"u8));

        var next = nodes.Draft(nodes.Nodes[0].Configuration, Limits with { Authorities = new ClientAuthorities([_next.ToString()]) });
        Assert.Null(nodes.Nodes[0].Propose(next));
        await Eventually.Holds(() => nodes.Nodes.Values.All(node => node.Configuration.Epoch == new Epoch(1)));

        var denied = await Assert.ThrowsAsync<HotStuffClientException>(() => alice.SubmitAsync(KeyValueCommand.Put("a"u8, "y"u8)).AsTask());
        Assert.Equal("denied: who gave alice its rights is no authority of this epoch", denied.Message);
        await using var bob = await HotStuffClient.ConnectAsync(
            nodes.ClientOptions with { Credentials = Grant(nodes, "bob", "", by: _next) });
        await bob.SubmitAsync(KeyValueCommand.Put("a"u8, "z"u8));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task While_the_chain_is_halted_a_client_waits_for_its_grant_no_longer_than_its_timeout()
    {
        await using var nodes = new TestNodes(4, Limits);
        for (var i = 0; i < 2; i++)
            await nodes.StartAsync(i);
        var options = nodes.ClientOptions with { Credentials = Grant(nodes, "alice", ""), OverallTimeout = TimeSpan.FromSeconds(2) };

        var failure = await Assert.ThrowsAsync<HotStuffClientException>(() => HotStuffClient.ConnectAsync(options));

        // If the client had made several attempts, the message would name the last attempt's command.
        Assert.Equal(
            (ClientFailure.TimedOut, "the client's grant got no result from f+1 replicas in time"), (failure.Reason, failure.Message));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task Beyond_the_budget_callers_are_denied_without_a_block_and_clients_with_rights_are_served()
    {
        await using var nodes = new TestNodes(1, Limits with { MaxSessions = 3 });
        await nodes.StartAsync(0);
        var put = KeyValueCommand.Put("a"u8, "x"u8);
        const int Budget = DenialBudget.MaxBytesPerAddress / DenialBudget.BatchOverhead;
        await using var nobody = await nodes.ConnectAsync();
        for (var i = 0; i < 2 * Budget; i++)
            await AssertDeniedAsync(nobody.SubmitAsync(put).Soon(), RightsCommand.NoGrant);
        Assert.InRange(await ExecutedAsync(), 1, Budget);

        await using var reader = await ConnectAsync(Grant(nodes, "reader", "", rights: ClientRights.Read));
        var credentials = Grant(nodes, "admin", "", rights: ClientRights.Administer);
        await using var revoked = await ConnectAsync(credentials);
        await revoked.SubmitAsync(RightsCommand.Revoke(credentials.Grant.ClientKey.Span)).Soon();
        var executed = await ExecutedAsync();
        await AssertDeniedAsync(reader.SubmitAsync(put).Soon(), "reader may not write", mayRun: true);
        await AssertDeniedAsync(revoked.SubmitAsync(put).Soon(), "the rights of admin were revoked");
        await AssertDeniedAsync(ConnectAsync(Grant(nodes, "late", "", DateTimeOffset.UnixEpoch)), "the rights of late ended");
        await AssertDeniedAsync(ConnectAsync(Grant(nodes, "early", "", by: _next)), "who gave early its rights is no authority");
        Assert.Equal(executed, await ExecutedAsync());

        var get = KeyValueCommand.Get("a"u8);
        await reader.SubmitAsync(get).Soon();
        await ForgetSessionsAsync(nodes);
        var evicted = reader.ClientId;
        await reader.ReadAsync(get).Soon();
        Assert.NotEqual(evicted, reader.ClientId);

        var current = nodes.Nodes[0].Configuration;
        var next = nodes.Draft(current, current.Limits with { Authorities = new ClientAuthorities([_next.ToString()]) });
        Assert.Null(nodes.Nodes[0].Propose(next));
        await Eventually.Holds(() => nodes.Nodes[0].Configuration.Epoch == new Epoch(1));
        await using var writer = await ConnectAsync(Grant(nodes, "writer", "", by: _next));
        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => writer.SubmitAsync(put).Soon()));

        Task<HotStuffClient> ConnectAsync(ClientCredentials own) => HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = own });

        async Task<long> ExecutedAsync() => (await nodes.StatusAsync())[0]!.CommandsExecuted;
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_member_beyond_its_history_quota_can_only_read_and_revoke_until_an_epoch_raises_the_quota()
    {
        const string UsedUp = "the client's member has used up its history quota";
        await using var nodes = await StartAsync(WithHistoryQuota);
        var stolen = Grant(nodes, "thief", "");
        var put = KeyValueCommand.Put("a"u8, new byte[60_000]);
        await using var thief = await ConnectAsync(stolen);
        for (var i = 0; i < 16; i++)
            await thief.SubmitAsync(put).Soon();
        await thief.SubmitAsync(KeyValueCommand.Put("b"u8, new byte[200_000])).Soon();

        await ChangeQuotaAsync(ProtocolLimits.MinHistoryQuota + 1);
        await using var colleague = await ConnectAsync(Grant(nodes, "colleague", ""));
        // A gateway that has not executed the grant yet would order the command on its denial budget.
        var granted = (await colleague.QueryAsync(KeyValueCommand.Get("c"u8)).Soon()).Height;
        foreach (var node in nodes.Nodes.Values)
            await Eventually.Holds(async () => (await node.ReportAsync(false, default)).Status.Executed >= granted);
        await AssertDeniedAsync(colleague.SubmitAsync(put).Soon(), UsedUp, mayRun: true);
        await colleague.QueryAsync(KeyValueCommand.Get("a"u8)).Soon();
        await using var other = await ConnectAsync(Grant(nodes, "other", "", by: _next));
        await other.SubmitAsync(put).Soon();
        await using var admin = await ConnectAsync(Grant(nodes, "admin", "", rights: ClientRights.Administer));
        await admin.SubmitAsync(RightsCommand.Revoke(stolen.Grant.ClientKey.Span)).Soon();

        await ChangeQuotaAsync(1 << 30);
        await colleague.SubmitAsync(put).Soon();

        Task<HotStuffClient> ConnectAsync(ClientCredentials own) => HotStuffClient.ConnectAsync(nodes.ClientOptions with { Credentials = own });

        async Task ChangeQuotaAsync(long quota)
        {
            var current = nodes.Nodes[0].Configuration;
            Assert.Null(nodes.Nodes[0].Propose(nodes.Draft(current, current.Limits with { HistoryQuota = quota })));
            foreach (var node in nodes.Nodes.Values)
                await Eventually.Holds(async () => (await node.ReportAsync(false, default)).CommandUsage?.Quota == quota);
        }
    }

    [Theory]
    [Trait("Run", "long")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Under_a_history_quota_a_replica_takes_only_an_allowance_of_unknown_batches_from_a_peer(bool isSetLater)
    {
        await using var nodes = await StartAsync(isSetLater ? WithHistoryQuota with { HistoryQuota = null } : WithHistoryQuota);
        IOperatedNode node = nodes.Nodes[0];
        if (isSetLater)
            await Eventually.Holds(() => ((IEpochNode)node).Propose(nodes.Draft(node.Configuration, WithHistoryQuota)) is null);
        await Eventually.Holds(async () => (await node.ReportAsync(false, default)).CommandUsage is not null);
        using var session = ClientSigner.CreateIn(node.Configuration, Height.Genesis);
        var batches = Enumerable.Range(1, 30)
            .Select(i => CommandBatch.Create(nodes.Genesis.ChainId, session, i, new Height(1000), [new byte[200_000]]));
        nodes.Nodes[1].Pause();
        nodes.Nodes[2].Pause();

        node.ConsensusSystem.ActorSelection("/user/consensus").Tell(
            new ClientEvent(new ReplicaEvent.CommandsArrived([.. batches], IsForwarded: true) { ForwardedBy = new(3) }), ActorRefs.NoSender);

        var pending = 0L;
        await Eventually.Holds(async () => (pending = (await node.ReportAsync(false, default)).Status.PendingCommands) > 0);
        Assert.Equal(11, pending);
    }

    [Fact]
    public void Writers_cannot_use_up_the_reserve_with_which_administrators_revoke_them()
    {
        var reserve = new RightsReserve(new ManualTime());

        Assert.Equal([128, 128, 128, 128, 0], Enumerable.Range(0, 5).Select(key => Spend((byte)key, ClientRights.Write)).ToList());
        Assert.Equal(128, Spend(9, ClientRights.Administer));

        int Spend(byte key, ClientRights rights)
        {
            var grant = ClientGrant.Create(
                default, _authority.PublicKey.Span, [key, .. new byte[31]], "a", rights, "", DateTimeOffset.UnixEpoch, text => _authority.Sign(text));
            return Enumerable.Range(0, 200).Count(_ => reserve.TrySpend(grant, 0));
        }
    }

    private ProtocolLimits WithHistoryQuota => ChainOptions.Default.Limits with
    {
        Authorities = new ClientAuthorities([_authority.ToString(), _next.ToString()]),
        MaxCommandBytes = 256 * 1024,
        HistoryQuota = ProtocolLimits.MinHistoryQuota,
    };

    private static async Task AssertDeniedAsync(Task request, string reason, bool mayRun = false)
    {
        var denied = await Assert.ThrowsAsync<HotStuffClientException>(() => request);
        Assert.StartsWith($"denied: {reason}", denied.Message);
        Assert.Equal((ClientFailure.Denied, mayRun), (denied.Reason, denied.MayHaveRun));
    }

    private ProtocolLimits Limits => TestNodes.Limits with { Authorities = new ClientAuthorities([_authority.ToString()]) };

    private static async Task<TestNodes> StartAsync(ProtocolLimits limits)
    {
        var nodes = new TestNodes(4, limits);
        for (var i = 0; i < 4; i++)
            await nodes.StartAsync(i, "view-timeout.base = 150 ms");
        return nodes;
    }

    private string FileOf(string name) => Path.Combine(_directory.FullName, name);

    private ClientCredentials Grant(
        TestNodes nodes, string name, string scope, DateTimeOffset? expiry = null, ClientKey? by = null,
        ClientRights rights = ClientRights.Read | ClientRights.Write)
    {
        var authority = by ?? _authority;
        var key = ClientKey.Create(FileOf($"{name}-{Guid.NewGuid():N}.key"));
        return new ClientCredentials(key, ClientGrant.Create(
            nodes.Genesis.ChainId,
            authority.PublicKey.Span,
            key.PublicKey.Span,
            name,
            rights,
            scope,
            expiry ?? DateTimeOffset.UtcNow.AddDays(1),
            statement => authority.Sign(statement)));
    }
}
