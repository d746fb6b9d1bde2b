using System.Collections.Immutable;
using HotStuff.Consensus;
using HotStuff.Simulation;
using HotStuff.StateMachine;

namespace HotStuff.Mutations.Tests;

/// <summary>
/// A Byzantine leader orders commands that no client submitted, and <c>OnlyWhatWasGiven</c> checks whether any replica accepts them. Also,
/// an old command is replayed after its client's session was evicted, which <c>ExecutedOnce</c> checks.
/// </summary>
internal sealed class Impostors
{
    private static readonly ReadOnlyMemory<byte>[] Pay = [KeyValueCommand.Increment("mallory"u8, 1)];

    private readonly SimulatedCluster _cluster;
    private readonly Invariants _invariants;
    private readonly ModelClientSigner _client;

    private Impostors()
    {
        var limits = DefaultOptions.Limits with { MaxSessions = 3 };
        _cluster = new SimulatedCluster(4, Arena.Quick with { Limits = limits });
        _invariants = new Invariants(_cluster);
        _client = new ModelClientSigner(Chain, 1);
    }

    private ChainId Chain => _cluster.Keys.Committee.Chain;

    /// <summary>The client's signature over other commands.</summary>
    public static void Damaged() => new Impostors().Order(own =>
    {
        var encoded = own.Encoded.ToArray();
        encoded[^1] ^= 1;
        ReadOnlyMemory<byte> bytes = encoded;
        return CommandBatch.TryRead(ref bytes, int.MaxValue)!;
    });

    /// <summary>Commands in the client's name, signed with another key.</summary>
    public static void OtherKey()
    {
        var hunt = new Impostors();
        var other = new ModelClientSigner(hunt.Chain, 2) { Client = hunt._client.Client };
        hunt.Order(own => CommandBatch.Create(hunt.Chain, other, own.FirstSequence, own.ValidUntil, Pay));
    }

    /// <summary>Commands in the client's name without any signature.</summary>
    public static void Unsigned() => new Impostors().Order(own => CommandBatch.Create(own.Client, own.FirstSequence, Pay));

    /// <summary>The client's real command, ordered above its expiry height.</summary>
    public static void Expired()
    {
        var hunt = new Impostors();
        hunt.Order(own => hunt.Give(own.FirstSequence, validUntil: 0));
    }

    /// <summary>More clients than the table can hold, followed by a replay of the first client's command.</summary>
    public static void ForgottenSession()
    {
        var hunt = new Impostors();
        var first = hunt.Give(1, validUntil: 1_000);
        hunt._cluster.Start();
        hunt.Submit(first);
        for (var other = 2; other <= 4; other++)
            hunt.Submit(CommandBatch.Create(hunt.Chain, new ModelClientSigner(hunt.Chain, other), 1, new Height(1_000), Pay));
        // By now no mempool remembers the command, so a Byzantine replica can replay it.
        hunt._cluster.Replicas[1].Behaviour = new Substitute(_ => first);
        hunt.Submit(CommandBatch.Create(hunt.Chain, new ModelClientSigner(hunt.Chain, 5, birth: new Height(1)), 1, new Height(1_000), Pay));
        hunt._cluster.Run(5 * Arena.Second);
        hunt._invariants.CheckExecuted();
    }

    private CommandBatch Give(long sequence, long validUntil)
    {
        var given = CommandBatch.Create(Chain, _client, sequence, new Height(validUntil), [KeyValueCommand.Increment("alice"u8, 1)]);
        _invariants.Gives(given);
        return given;
    }

    private void Submit(CommandBatch batch)
    {
        _cluster.Submit(new ReplicaId(0), batch);
        _cluster.Run(Arena.Second);
    }

    private void Order(Func<CommandBatch, CommandBatch> instead)
    {
        _cluster.Replicas[1].Behaviour = new Substitute(instead);
        _cluster.Start();
        Submit(Give(1, validUntil: 1_000));
        _cluster.Run(5 * Arena.Second);
    }

    private sealed class Substitute(Func<CommandBatch, CommandBatch> instead) : IBehaviour
    {
        public long Acts { get; private set; }

        public IEnumerable<Effect> Instead(ByzantineContext self, ReplicaEvent happened, ImmutableArray<Effect> effects)
        {
            foreach (var effect in effects)
            {
                if (effect is not Effect.Broadcast { Message: Proposal { Block: { IsEmpty: false } block } proposal })
                {
                    yield return effect;
                    continue;
                }

                Acts++;
                var other = DefaultBlock(
                    self.Committee.Chain, block.Epoch, block.View, block.Height, block.Proposer, block.Justify,
                    [.. block.Batches.Select(instead)], block.Exclusions, block.Time);
                var signature = self.Signer.Sign(self.Committee.Scope.Proposal(other.Epoch, other.View, other.Id));
                yield return new Effect.Broadcast(new Proposal(other, proposal.EntryCertificate, signature));
                var vote = new VoteStatement(other.Epoch, other.View, other.Id, Phase.Generic);
                var share = new SignatureShare(self.Signer.Replica, self.Signer.SignShare(self.Committee.Scope.Vote(vote)));
                foreach (var member in self.Committee.Validators.Where(member => member != self.Signer.Replica))
                    yield return new Effect.Send(member, new Vote(vote, share));
            }
        }
    }
}
