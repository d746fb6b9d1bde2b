using System.Security.Cryptography;

namespace HotStuff.Simulation;

/// <summary>A valid client session owned by a Byzantine replica.</summary>
internal sealed class ByzantineClient(long key)
{
    private IClientSigner? _signer;

    public long Given { get; private set; }

    public CommandSegment Next(ByzantineContext self, params IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var first = Given + 1;
        Given += commands.Count;
        return Sign(self, first, new Height(long.MaxValue), commands);
    }

    public long NextSequence() => ++Given;

    public CommandSegment Sign(ByzantineContext self, long first, Height validUntil, IReadOnlyList<ReadOnlyMemory<byte>> commands) =>
        self.Options.Limits.Format.HasSignedCommands
            ? CommandSegment.Create(self.Committee.Chain, SignerOf(self), first, validUntil, commands)
            : CommandSegment.Create(new ClientId((UInt128)key), first, commands);

    /// <summary>Impersonates the batch's client, signing with this session's key.</summary>
    public CommandSegment InNameOf(ByzantineContext self, CommandSegment segment, ReadOnlyMemory<byte> command) =>
        self.Options.Limits.Format.HasSignedCommands
            ? CommandSegment.Create(
                self.Committee.Chain, new Impostor(SignerOf(self), segment.Client), segment.FirstSequence, segment.ValidUntil,
                Repeat(command, segment.Count))
            : CommandSegment.Create(segment.Client, segment.FirstSequence, Repeat(command, segment.Count));

    private static ReadOnlyMemory<byte>[] Repeat(ReadOnlyMemory<byte> command, int count) => [.. Enumerable.Repeat(command, count)];

    private IClientSigner SignerOf(ByzantineContext self) =>
        _signer ??= self.Signer is ModelSigner
            ? new ModelClientSigner(self.Committee.Chain, key)
            : ClientSigner.Create(self.Committee.Chain, Height.Genesis, SecretOf(self.Signer));

    // Derived from the replica's key, so that a seed replays it.
    private byte[] SecretOf(IReplicaSigner signer) => SHA256.HashData(signer.SignShare(BitConverter.GetBytes(key)).Bytes.Span);

    private sealed class Impostor(IClientSigner own, ClientId client) : IClientSigner
    {
        public ClientId Client => client;

        public ReadOnlyMemory<byte> PublicKey => own.PublicKey;

        public Signature Sign(ReadOnlySpan<byte> statement) => own.Sign(statement);
    }
}
