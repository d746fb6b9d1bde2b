using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Simulation.Tests;

/// <summary>One Byzantine replica that replaces the commands that a client submitted.</summary>
[Trait("Run", "long")]
public class RewrittenCommandTests
{
    public static TheoryData<string, string> Chains
    {
        get
        {
            var all = new TheoryData<string, string>();
            foreach (var protocol in ProtocolRules.Names)
            {
                foreach (var signatures in new[] { "model", "ed25519", "bls", "bls-multi" })
                {
                    if (protocol != "fast" || signatures != "bls")
                        all.Add(protocol, signatures);
                }
            }

            return all;
        }
    }

    [VariantTheory]
    [MemberData(nameof(Chains))]
    public void No_client_gets_a_success_for_a_command_that_it_did_not_submit(string protocol, string signatures)
    {
        var keys = signatures == "model" ? null : RealKeys.Create(4, signedCommands: true, signatures, protocol);
        var cluster = new SimulatedCluster(4, DefaultOptions, keys, protocol: protocol);
        var client = new HonestClient(cluster, real: keys is not null);
        var commands = Enumerable.Range(1, keys is null ? 12 : 4).Select(i => client.Put($"payee-{i}", "alice")).ToList();
        var invariants = new Invariants(cluster);
        cluster.Replicas[1].Behaviour = Behaviours.Create("rewrite-commands", 7);
        cluster.Start();
        foreach (var command in commands)
        {
            invariants.Gives(command);
            cluster.Submit(new ReplicaId(0), command);
            cluster.Run(TimeSpan.FromMilliseconds(300));
        }

        cluster.Run(TimeSpan.FromSeconds(5));

        Assert.True(cluster.Replicas[1].Behaviour!.Acts > 0);
        Assert.All(cluster.Replicas.Where(replica => replica.Behaviour is null), replica =>
        {
            Assert.Equal(commands.Select(command => command.BodyDigest), replica.Replies.Select(reply => reply.Execution!.Value.Commands));
            Assert.All(commands, (_, i) => Assert.Equal("alice", Value(replica, $"payee-{i + 1}")));
            Assert.True(replica.Refusals.GetValueOrDefault(Refusal.UnsignedCommands) > 0);
        });
    }

    /// <summary>The documented weakness of chains whose clients do not sign.</summary>
    [Fact]
    public void Where_clients_do_not_sign_one_replica_can_rewrite_their_commands()
    {
        var cluster = new SimulatedCluster(4, DefaultOptions with { Limits = Formats.Unsigned.Limits });
        cluster.Replicas[1].Behaviour = Behaviours.Create("rewrite-commands", 7);
        cluster.Start();
        cluster.Submit(new ReplicaId(0), CommandBatch.Create(new ClientId(42), 1, [KeyValueCommand.Put("count"u8, "5"u8)]));
        cluster.Run(TimeSpan.FromSeconds(5));

        Assert.NotEqual("5", Value(cluster.Replicas[0], "count"));
    }

    private static string Value(SimulatedReplica replica, string key)
    {
        var answer = new System.Buffers.ArrayBufferWriter<byte>();
        replica.State.Query(KeyValueCommand.Get(System.Text.Encoding.ASCII.GetBytes(key)), answer);
        return System.Text.Encoding.ASCII.GetString(KeyValueResult.TryRead(answer.WrittenMemory)!.Value.Span);
    }

    private sealed class HonestClient(SimulatedCluster cluster, bool real)
    {
        private readonly IClientSigner _signer = real
            ? Crypto.ClientSigner.Create(cluster.Keys.Committee.Chain, Height.Genesis)
            : new ModelClientSigner(cluster.Keys.Committee.Chain, 42);

        private long _sequence;

        public CommandBatch Put(string key, string value) => CommandBatch.Create(
            cluster.Keys.Committee.Chain,
            _signer,
            ++_sequence,
            new Height(1_000),
            [KeyValueCommand.Put(System.Text.Encoding.ASCII.GetBytes(key), System.Text.Encoding.ASCII.GetBytes(value))]);
    }
}
