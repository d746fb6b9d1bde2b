using System.Buffers;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class OwnerNameTests : IDisposable
{
    private static readonly ListedOwner Alpha = Listed("alpha");
    private static readonly ListedOwner Beta = Listed("beta");
    private static readonly ProtocolLimits Both = ChainOptions.Default.Limits.WithOwners([Beta, Alpha]);
    private static readonly DateTimeOffset Start = DateTimeOffset.FromUnixTimeMilliseconds(Machines.Start);

    private readonly ClientSigner _session = ClientSigner.Create(default, Height.Genesis);
    private readonly List<(ProtocolLimits Limits, int Version)> _epochs = [];
    private readonly List<Block> _blocks = [];
    private readonly Gifts _machine = new();
    private ReplicatedState _state = null!;

    public void Dispose() => _session.Dispose();

    [Theory]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(Latest.Format)]
    public void An_epoch_gives_names_to_open_sessions_and_from_format_4_they_are_stored_in_changes(int format)
    {
        var named = Both with { TypedFormat = format };
        Found(named with { Owners = OwnerList.Empty });
        Assert.Equal(("Refused NoMember", $"from {Alpha.Id} to {Beta.Id}"), (Send(new Give("beta")), Send(new Give(Beta.Id))));

        _epochs.Add((named, 1));

        Assert.Equal("from alpha to beta", Send(new Give(Beta.Id)));
        var callers = _machine.ChangesOf().Select(change => change.Caller).OfType<ChangeCaller>().ToList();
        Assert.Equal([Alpha.Id, format >= 4 ? "alpha" : Alpha.Id], callers.Select(caller => caller.OwnerName));
        Assert.All(callers, caller => Assert.Equal(new ChangeCaller(Alpha.Id, "client"), caller));
    }

    [Fact]
    public void The_texts_of_callers_stay_as_released_because_rules_may_have_stored_them()
    {
        var expiry = DateTimeOffset.UnixEpoch.AddDays(1);
        var grant = ClientGrant.Create(default, new byte[32], new byte[32], "n", ClientRights.Read, "s", expiry, _ => new Signature(new byte[64]));
        const string Bytes = "System.ReadOnlyMemory<Byte>";

        Assert.Equal(
            $"QueryContext {{ Grant = ClientGrant {{ Owner = {grant.Owner}, Name = n, Rights = Read, Scope = s, Expiry = {expiry}, "
            + $"ClientKey = {Bytes}[32], Authority = {Bytes}[32], Encoded = {Bytes}[{grant.Encoded.Length}] }} }}",
            $"{new QueryContext { Grant = grant }}");
        Assert.Equal("ChangeCaller { Authority = a, Name = n }", $"{new ChangeCaller("a", "n")}");
    }

    [Fact]
    public void An_owner_that_has_left_is_no_member_for_commands_timers_and_migrations_also_in_a_replay()
    {
        Found(Both);
        Assert.Equal("from alpha to beta", Send(new Give("beta")));
        Send(new PlanCensus());

        _epochs.Add((Both with { Authorities = new([Alpha.Id]) }, 2));
        Run(Envelope.Tick);

        Assert.Equal(("Refused NoMember", "Refused NoMember"), (Send(new Give("beta")), Send(new Give(Beta.Id))));
        Assert.Equal("first: alpha beta, migration: alpha, second: alpha, timer: alpha", Query(_state, new ListCensuses()));
        var replay = NewState(new Gifts());
        _blocks.ForEach(block => replay.Execute(block));
        Assert.Equal(_state.Digest(), replay.Digest());
    }

    [Fact]
    public void A_replica_that_restores_a_snapshot_has_the_owners_of_its_epoch_before_any_command()
    {
        Found(Both with { Owners = OwnerList.Empty });
        _epochs.Add((Both.WithOwners([Listed("gamma")]), 1));
        Send(new Give("gamma"));
        var snapshot = new ArrayBufferWriter<byte>();
        _state.Snapshot(snapshot);
        _epochs.Add((Both, 1));
        var restored = NewState(new Gifts());

        restored.Restore(snapshot.WrittenSpan, default);

        Assert.Equal("alpha: alpha beta gamma", Query(restored, new ListGivers()));
        Send(new Give("beta"));
        restored.Execute(_blocks[^1]);
        Assert.Equal(_state.Digest(), restored.Digest());
    }

    [Fact]
    public void A_chain_that_begins_at_version_2_answers_nothing_by_version_1()
    {
        Found(Both, version: 2);

        Assert.Equal("Migrating", Query(_state, new ListGivers()));
        Assert.Equal("first: alpha beta, migration: alpha beta, second: alpha beta", Run(ClubChain.QueryOf(new ListCensuses())));
    }

    [Fact]
    public void In_a_block_the_query_for_the_owners_is_not_understood_as_by_released_replicas()
    {
        Found(Both);

        Assert.Equal("NotUnderstood", Run(OwnersQuery.Request));
    }

    [Fact]
    public void A_row_may_still_hold_the_caller_of_a_change()
    {
        Assert.Null(RecordTypes.Problem(typeof(ChangeCaller), latestVersion: 1));
        Assert.Equal(["authority", "name"], RecordTypes.MembersOf(typeof(ChangeCaller), version: 1).Select(member => member.Name));
    }

    [Fact]
    public async Task A_chain_without_authorities_has_no_owners()
    {
        await using var chain = new InMemoryClient(new Club());

        Assert.Empty(await new TypedClient(chain).GetOwnersAsync());
    }

    [Fact]
    public async Task In_memory_a_wrapped_machine_sees_the_names_also_after_a_key_replacement()
    {
        await using var chain = new InMemoryClient(new RunTwice(() => new Gifts())) { Version = 1 };
        var beta = chain.As("beta");
        chain.ReplaceAuthority("alpha");

        await AssertNamesAsync(new TypedClient(chain.As("alpha")), new TypedClient(beta));
        var writer = new TypedClient(chain.As("alpha", rights: ClientRights.Write));
        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => writer.GetOwnersAsync())).Reason);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_cluster_keeps_the_names_across_a_key_replacement_and_a_rehearsal_sees_them()
    {
        await using var cluster = await TestCluster.CreateAsync<Gifts>(
            new() { Replicas = 1, Chain = new ChainOptions { StateMachineVersion = 1 }, Authorities = ["beta", "alpha"] });
        await cluster.ReplaceAuthorityAsync("alpha");

        await AssertNamesAsync(new TypedClient(cluster.As("alpha")), new TypedClient(cluster.As("beta")));

        await cluster.KillAsync(0);
        Rehearsal.Check(new Gifts(), new Gifts(), cluster.GenesisFile, cluster.DataDirectoryOf(0));
    }

    private static async Task AssertNamesAsync(TypedClient alpha, TypedClient beta)
    {
        Assert.Equal("from alpha to beta", await alpha.SendAsync(new Give("beta")));
        Assert.Equal([new ChainOwner(Alpha.Id, "alpha"), new ChainOwner(Beta.Id, "beta")], await beta.GetOwnersAsync());
        Assert.Equal("beta: alpha beta", await beta.ReadAsync(new ListGivers()));
        Assert.Equal("beta: alpha beta", await beta.QueryAsync(new ListGivers()));
        var caller = (await beta.ChangesAsync(after: 1).FirstAsync()).Caller!;
        Assert.Equal((Alpha.Id, "alpha", "client"), (caller.Owner, caller.OwnerName, caller.Name));
    }

    private static ListedOwner Listed(string name) => new(TestAuthorities.OwnerOf(name), name, [TestAuthorities.OwnerOf(name)], []);

    private ReplicatedState NewState(Gifts machine) => new(machine, _epochs[0].Limits, default, (_, _, _) => true)
    {
        LimitsIn = epoch => _epochs[(int)epoch.Number].Limits,
        VersionIn = epoch => _epochs[(int)epoch.Number].Version,
    };

    /// <summary>Creates the chain, with a session of alpha.</summary>
    private void Found(ProtocolLimits limits, int version = 1)
    {
        _epochs.Add((limits, version));
        _state = NewState(_machine);
        var grant = TestAuthorities.Grant(default, "alpha", new byte[32], "client", TestAuthorities.ReadAndWrite, scope: "", expiry: null);
        Run(RightsCommand.UseGrant(default, _session.Client, grant, _ => new Signature(new byte[64])));
    }

    private string Query(ReplicatedState state, object query)
    {
        var answer = new ArrayBufferWriter<byte>();
        return state.Query(_session.Client, ClubChain.QueryOf(query), answer) ?? Envelope.DescribeAnswer([], answer.WrittenSpan).Trim('"');
    }

    private string Send(object command) => Run(Envelope.Command(
        RequestKind.NamedCommand, [(byte)_blocks.Count, .. new byte[15]], Machines.Start + 60_000, Envelope.Call(command, TypedJson.Latest)));

    private string Run(byte[] command)
    {
        var (epoch, height) = (new Epoch(_epochs.Count - 1), _state.Height.Next);
        var parent = new QuorumCertificate(new VoteStatement(epoch, default, default, Phase.Generic), new Signature(new byte[] { 1 }));
        var batch = CommandBatch.Create(default, _session, height.Number, new Height(100), [command]);
        _blocks.Add(Block.Create(default, epoch, new View(height.Number), height, Start.AddSeconds(height.Number), default, parent, [batch], [], true));
        var results = _state.Execute(_blocks[^1])[0].GetEnumerator();
        results.MoveNext();
        return results.Current.Result.IsEmpty ? "" : Envelope.DescribeAnswer(command, results.Current.Result.Span).Trim('"');
    }
}
