using HotStuff.Consensus;

namespace HotStuff.Crypto.Tests;

/// <summary>Commands signed by their client, and the ways in which others may tamper with them.</summary>
[Trait("Run", "long")]
public sealed class ClientCommandTests : IDisposable
{
    private static readonly (Genesis Genesis, IReadOnlyList<ReplicaKeys> Keys) Chain = KeyGenerator.Create("clients", 4);

    private readonly ClientSigner _client = ClientSigner.Create(Chain.Genesis.ChainId, new Height(3));
    private readonly ClientSigner _stranger = ClientSigner.Create(Chain.Genesis.ChainId, new Height(3));
    private readonly MessageVerifier _verifier = new(Chain.Genesis);

    private static ChainId Id => Chain.Genesis.ChainId;

    public void Dispose()
    {
        _client.Dispose();
        _stranger.Dispose();
    }

    [Fact]
    public void A_signed_batch_verifies_and_every_change_of_it_is_refused()
    {
        var batch = Give("pay alice");
        Assert.Null(Refusal(batch));

        // The verifier has cached the valid batch, which must not make it accept a modified one.
        for (var at = 0; at < batch.Encoded.Length; at++)
        {
            var bytes = batch.Encoded.ToArray();
            bytes[at] ^= 0x10;
            ReadOnlyMemory<byte> changed = bytes;
            if (CommandBatch.TryRead(ref changed, 64) is { } read)
                Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(read));
        }
    }

    [Fact]
    public void A_client_cannot_sign_for_another_session()
    {
        var forged = CommandBatch.Create(Id, new Impostor(_stranger, _client.Client), 1, new Height(100), ["pay mallory"u8.ToArray()]);

        Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(forged));
        Assert.Null(Refusal(CommandBatch.Create(Id, _stranger, 1, new Height(100), ["pay mallory"u8.ToArray()])));
    }

    [Fact]
    public void Commands_for_one_chain_are_invalid_on_another()
    {
        var elsewhere = new MessageVerifier(KeyGenerator.Create("clients", 4).Genesis);

        Assert.Equal(Consensus.Refusal.UnsignedCommands, elsewhere.Verify(Give("pay alice").Unchecked()).Reason);
    }

    [Fact]
    public void A_block_gets_no_vote_with_one_command_that_no_client_signed_or_after_its_last_height()
    {
        var rewritten = Give("pay alice").Encoded.ToArray();
        rewritten[^1] ^= 1;
        ReadOnlyMemory<byte> bytes = rewritten;
        var forged = CommandBatch.TryRead(ref bytes, 64)!;
        var many = Enumerable.Range(1, 40).Select(first => Give($"pay {first}", first)).ToList();

        Assert.Null(Refusal(Propose(7, [Give("pay alice")])));
        Assert.Null(Refusal(Propose(7, many)));
        Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(Propose(7, [forged])));
        Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(Propose(7, [Give("pay alice"), forged])));
        Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(Propose(7, [.. many, forged])));
        Assert.Null(Refusal(Propose(100, [Give("pay alice")])));
        Assert.Equal(Consensus.Refusal.ExpiredCommands, Refusal(Propose(101, [Give("pay alice")])));
    }

    [Fact]
    public void Unsigned_chains_do_not_check_client_signatures()
    {
        var unsigned = CommandBatch.Create(new ClientId(1), 1, ["pay alice"u8.ToArray()]);
        var (oldChain, _) = KeyGenerator.CreateInAnyFormat("unsigned", 4, new() { Limits = ProtocolLimits.Oldest });

        Assert.Null(new MessageVerifier(oldChain).Verify(unsigned.Unchecked()).Reason);
        Assert.Equal(Consensus.Refusal.UnsignedCommands, Refusal(unsigned));
    }

    private CommandBatch Give(string command, int first = 1) =>
        CommandBatch.Create(Id, _client, first, new Height(100), [System.Text.Encoding.ASCII.GetBytes(command)]);

    private Refusal? Refusal(CommandBatch batch) => _verifier.Verify(batch.Unchecked()).Reason;

    private Refusal? Refusal(Proposal proposal) => _verifier.Verify(proposal.Unchecked()).Reason;

    private static Proposal Propose(long height, IReadOnlyList<CommandBatch> batches)
    {
        var block = Block.Create(Id, Epoch.Genesis, new View(1), new Height(height), new ReplicaId(1), Block.GenesisCertificate(Id), batches);
        using var signer = Chain.Keys[1].CreateSigner();
        return new Proposal(block, null, signer.Sign(SignedBytes.Proposal(Id, block.Epoch, block.View, block.Id)));
    }

    private sealed class Impostor(ClientSigner own, ClientId client) : IClientSigner
    {
        public ClientId Client => client;

        public ReadOnlyMemory<byte> PublicKey => own.PublicKey;

        public Signature Sign(ReadOnlySpan<byte> statement) => own.Sign(statement);
    }
}
