using System.Security.Cryptography;

namespace HotStuff.Simulation;

/// <summary>A valid client session owned by a Byzantine replica.</summary>
internal sealed class ByzantineClient(long key)
{
    private IClientSigner? _signer;

    public long Given { get; private set; }

    public CommandBatch Next(ByzantineContext self, params IReadOnlyList<ReadOnlyMemory<byte>> commands)
    {
        var first = Given + 1;
        Given += commands.Count;
        return Sign(self, first, new Height(long.MaxValue), commands);
    }

    public long NextSequence() => ++Given;

    public CommandBatch Sign(ByzantineContext self, long first, Height validUntil, IReadOnlyList<ReadOnlyMemory<byte>> commands) =>
        self.Options.Limits.Format.HasSignedCommands
            ? CommandBatch.Create(self.Committee.Chain, SignerOf(self), first, validUntil, commands)
            : CommandBatch.Create(new ClientId((UInt128)key), first, commands);

    /// <summary>Impersonates the batch's client, signing with this session's key.</summary>
    public CommandBatch InNameOf(ByzantineContext self, CommandBatch batch, ReadOnlyMemory<byte> command) =>
        self.Options.Limits.Format.HasSignedCommands
            ? CommandBatch.Create(
                self.Committee.Chain, new Impostor(SignerOf(self), batch.Client), batch.FirstSequence, batch.ValidUntil,
                Repeat(command, batch.Count))
            : CommandBatch.Create(batch.Client, batch.FirstSequence, Repeat(command, batch.Count));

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
