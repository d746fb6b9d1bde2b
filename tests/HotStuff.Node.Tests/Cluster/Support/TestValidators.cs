using System.Collections.Concurrent;
using System.Security.Cryptography;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Tests;

/// <summary>
/// The validators of a chain with real keys, and builders for their messages, for tests of single actors. The chain is the default one,
/// with small blocks and with round-robin leaders, so that replica v leads view v.
/// </summary>
internal sealed class TestValidators
{
    public static readonly ProtocolLimits Limits =
        ChainOptions.Default.Limits with { MaxBlockCommands = 100, MaxBlockBytes = 4096, MaxCommandBytes = 512 };

    public static readonly TestValidators One = new(1, ChainOptions.Default.Protocol);
    public static readonly TestValidators Four = new(4, ChainOptions.Default.Protocol);

    private static readonly ConcurrentDictionary<(int Count, string Protocol), TestValidators> Variants = [];
    private static readonly ConcurrentDictionary<ulong, ClientSigner> Sessions = [];

    private TestValidators(int count, string protocol)
    {
        // Use the same keys in every run: they determine the block ids, and thereby which snapshots are taken.
        var secrets = 0;
        var options = new ChainOptions { Protocol = protocol, Leaders = "round-robin", Limits = Limits };
        (Genesis, var keys) = KeyGenerator.Create("actors", count, options, secret: length => SHA256.HashData([(byte)secrets++])[..length]);
        Signers = [.. keys.Select(pair => pair.CreateSigner())];
    }

    public Genesis Genesis { get; }

    public IReadOnlyList<ReplicaSigner> Signers { get; }

    private ChainId Chain => Genesis.ChainId;

    /// <summary>The smallest committee that tolerates one or two faulty replicas in a variant of the protocol.</summary>
    public static TestValidators ThatBear(int faulty, string protocol) => Variants.GetOrAdd(
        (protocol == "fast" ? (5 * faulty) - 1 : (3 * faulty) + 1, protocol), key => new TestValidators(key.Count, key.Protocol));

    public Replica CreateReplica(int index, RecoveredState? recovered = null, ReplicaOptions? options = null) => new(
        Genesis.Committee,
        ProtocolRules.Create(Genesis.Protocol)!,
        new RoundRobin(Genesis.Committee),
        Signers[index],
        (options ?? new ReplicaOptions()) with { Limits = Genesis.Limits },
        recovered ?? RecoveredState.Fresh(Chain));

    public Vote Vote(int signer, Block block)
    {
        var statement = StatementOf(block);
        return new Vote(statement, new SignatureShare(new ReplicaId(signer), Signers[signer].SignShare(SignedBytes.Vote(Chain, statement))));
    }

    /// <summary>A replica's complaint about a view.</summary>
    public Complaint Complain(int signer, long view)
    {
        var statement = new ComplaintStatement(Epoch.Genesis, new View(view));
        var share = Signers[signer].SignShare(SignedBytes.Complaint(Genesis.ChainId, statement));
        return new Complaint(statement, new SignatureShare(new ReplicaId(signer), share), Block.GenesisCertificate(Genesis.ChainId), null, null);
    }

    /// <summary>A block of a view's leader. Its time is fixed by default, so that its id is the same in every run.</summary>
    public Block CreateBlock(
        long view, long height, QuorumCertificate justify, CommandBatch[] batches, DateTimeOffset? time = null, Epoch epoch = default) =>
        Block.Create(
            Chain, epoch, new View(view), new Height(height), time ?? DateTimeOffset.UnixEpoch,
            new RoundRobin(Genesis.Committee).LeaderOf(new View(view)), justify, batches, [], Limits.BatchDigests);

    public Proposal FirstProposal(params CommandBatch[] batches)
    {
        // A replica votes for commands only in a recent block.
        var block = CreateBlock(view: 1, height: 1, Block.GenesisCertificate(Chain), batches, batches is [] ? null : DateTimeOffset.UtcNow);
        return new Proposal(block, null, Signers[1].Sign(SignedBytes.Proposal(Chain, block.Epoch, block.View, block.Id)));
    }

    /// <summary>A certificate signed by the first three replicas.</summary>
    public QuorumCertificate Certify(Block block) =>
        new MessageVerifier(Genesis).Combine(StatementOf(block), [.. Enumerable.Range(0, Genesis.Committee.Quorum).Select(i => Vote(i, block).Share)])
            .Certificate!.Value;

    /// <summary>Blocks at heights 1, 2, ... in consecutive views, oldest first. Their certificates have no valid signatures.</summary>
    public IReadOnlyList<Block> Blocks(int count, Func<int, CommandBatch[]>? batches = null)
    {
        var blocks = new List<Block>();
        var parent = Block.Genesis(Chain);
        for (var height = 1; height <= count; height++)
        {
            var justify = new QuorumCertificate(StatementOf(parent), Samples.Bytes(1));
            parent = CreateBlock(view: height, height, justify, batches?.Invoke(height) ?? []);
            blocks.Add(parent);
        }

        return blocks;
    }

    /// <summary>The session key of a numbered client of <see cref="Four"/>.</summary>
    public static ClientSigner Session(ulong client) =>
        Sessions.GetOrAdd(client, number => ClientSigner.Create(Four.Chain, Height.Genesis, SHA256.HashData(BitConverter.GetBytes(number))));

    public static ClientId IdOf(ulong client) => Session(client).Client;

    public static CommandBatch Batch(ulong client, long first, params byte[][] commands) =>
        CommandBatch.Create(Four.Chain, Session(client), first, new Height(20_000), [.. commands.Select(command => (ReadOnlyMemory<byte>)command)]);

    private static VoteStatement StatementOf(Block block) => new(Epoch.Genesis, block.View, block.Id, Phase.Generic);
}
