using CsCheck;

namespace HotStuff.Consensus.Tests;

public class SignedBatchTests
{
    private static readonly ChainId Chain = new(Digest.Of("test"u8));
    private static readonly Session Client = new();

    private static readonly CommandBatch Signed = CommandBatch.Create(Chain, Client, 5, new Height(900), ["pay"u8.ToArray(), "alice"u8.ToArray()]);

    [Fact]
    public void A_signed_batch_is_read_again_with_its_proof()
    {
        var bytes = Signed.Encoded;
        var read = CommandBatch.TryRead(ref bytes, 5)!;

        Assert.True(bytes.IsEmpty);
        Assert.Equal(new BatchKey(Client.Client, 5, 2), read.Key);
        Assert.Equal(Signed.Body.ToArray(), read.Body.ToArray());
        Assert.Equal(Digest.Of(Signed.Body.Span), read.BodyDigest);
        Assert.Equal(new Height(900), read.ValidUntil);
        Assert.Equal(Client.PublicKey.ToArray(), read.Proof!.Value.SessionKey.ToArray());
        Assert.Equal(Client.Sign(SignedBytes.Commands(Chain, Client.Client, 5, 2, new Height(900), read.BodyDigest)), read.Proof.Value.Signature);
    }

    [Fact]
    public void Signing_a_prepared_body_in_place_gives_the_same_batch()
    {
        var encoded = Signed.Encoded.ToArray();
        encoded.AsSpan(0, CommandBatch.HeaderSize + BatchProof.Size).Clear();

        Assert.Equal(Signed.BodyDigest, CommandBatch.Sign(encoded, Chain, Client, 5, 2, new Height(900)));
        Assert.Equal(Signed.Encoded.ToArray(), encoded);
    }

    [Fact]
    public void A_payload_has_signed_batches_where_clients_sign_and_unsigned_ones_elsewhere()
    {
        var unsigned = CommandBatch.Create(new ClientId(1), 1, ["pay"u8.ToArray()]);
        byte[] mixed = [.. Signed.Encoded.Span, .. unsigned.Encoded.Span];
        var (wanted, released) = (Formats.Default.Limits, Formats.Unsigned.Limits);

        Assert.Single(CommandBatch.TryReadAll(Signed.Encoded, wanted)!);
        Assert.Single(CommandBatch.TryReadAll(unsigned.Encoded, released)!);
        Assert.Null(CommandBatch.TryReadAll(unsigned.Encoded, wanted));
        Assert.Null(CommandBatch.TryReadAll(Signed.Encoded, released));
        Assert.Null(CommandBatch.TryReadAll(mixed, wanted));
        Assert.Null(CommandBatch.TryReadAll(mixed, released));
    }

    [Fact]
    public void A_damaged_signed_batch_is_read_without_an_exception() =>
        Gen.Select(Gen.Int[0, Signed.Encoded.Length - 1], Gen.Byte, Gen.Int[0, Signed.Encoded.Length]).Sample((at, value, length) =>
        {
            var bytes = Signed.Encoded.ToArray();
            bytes[at] = value;
            ReadOnlyMemory<byte> rest = bytes.AsMemory(0, length);
            if (CommandBatch.TryRead(ref rest, 64) is not { } read)
                return;
            _ = (read.Proof, read.ValidUntil, read.BodyDigest);
            foreach (var command in read)
                Assert.InRange(command.Length, 0, 64);
        });

    [Fact]
    public void A_session_id_contains_its_start_height_and_is_bound_to_chain_height_and_key()
    {
        var key = Client.PublicKey.ToArray();
        var client = ClientId.Of(Chain, new Height(ClientId.MaxBirth), key);

        Assert.Equal(ClientId.MaxBirth, client.Birth.Number);
        Assert.Equal(client, ClientId.Of(Chain, new Height(ClientId.MaxBirth), key));
        Assert.NotEqual((ulong)client.Value, (ulong)ClientId.Of(Chain, new Height(3), key).Value);
        Assert.NotEqual(client, ClientId.Of(new ChainId(Digest.Of("other"u8)), client.Birth, key));
        key[31]++;
        Assert.NotEqual(client, ClientId.Of(Chain, client.Birth, key));
        Assert.Throws<ArgumentOutOfRangeException>(() => ClientId.Of(Chain, new Height(ClientId.MaxBirth + 1), key));
    }

    /// <summary>Uses a digest as the signature: these tests do not verify it.</summary>
    private sealed class Session : IClientSigner
    {
        public ClientId Client => ClientId.Of(Chain, new Height(77), PublicKey.Span);

        public ReadOnlyMemory<byte> PublicKey { get; } = Digest.Of("key"u8).ToArray();

        public Signature Sign(ReadOnlySpan<byte> statement) => new((byte[])[.. Digest.Of(statement).ToArray(), .. Digest.Of("signature"u8).ToArray()]);
    }
}
