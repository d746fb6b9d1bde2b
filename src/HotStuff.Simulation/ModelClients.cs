using System.Buffers.Binary;

namespace HotStuff.Simulation;

/// <summary>A simulated client session with <see cref="ModelScheme"/> signatures.</summary>
internal sealed class ModelClientSigner : IClientSigner
{
    private readonly byte[] _key = new byte[BatchProof.KeySize];

    /// <summary>Creates a session with <paramref name="number"/> as its key. The birth height defaults to 0.</summary>
    public ModelClientSigner(ChainId chain, long number, Height? birth = null)
    {
        BinaryPrimitives.WriteInt64BigEndian(_key, number);
        Client = ClientId.Of(chain, birth ?? Height.Genesis, _key);
    }

    public ClientId Client { get; init; }

    public ReadOnlyMemory<byte> PublicKey => _key;

    public Signature Sign(ReadOnlySpan<byte> statement) => new(SignatureOf(_key, statement));

    internal static byte[] SignatureOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> statement)
    {
        var signature = new byte[BatchProof.SignatureSize];
        BinaryPrimitives.WriteUInt64LittleEndian(signature, ModelScheme.Mix(ModelScheme.Mix(0, key), statement));
        return signature;
    }
}

/// <summary>Verifies <see cref="ModelClientSigner"/> signatures.</summary>
internal sealed class ModelClientKeys : IClientKeys
{
    public bool Verify(ReadOnlySpan<byte> sessionKey, ReadOnlySpan<byte> message, ReadOnlySpan<byte> signature) =>
        signature.SequenceEqual(ModelClientSigner.SignatureOf(sessionKey, message));
}
