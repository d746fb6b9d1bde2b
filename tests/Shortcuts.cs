#pragma warning disable IDE0005 // Several projects compile this file, each with other global usings.
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;
using HotStuff.Storage;
#pragma warning restore IDE0005

namespace HotStuff;

/// <summary>Calls of the product with the arguments that most tests do not care about.</summary>
internal static class Shortcuts
{
    extension(Genesis)
    {
        public static Genesis Create(
            string chain,
            string protocol,
            string leaders,
            string signatures,
            ProtocolLimits limits,
            IEnumerable<Validator> validators,
            IEnumerable<string>? commitments = null) =>
            new("genesis", new Configuration.EpochTerms(chain, protocol, leaders, signatures, limits, [.. validators], [.. commitments ?? []]));
    }

    extension(ReplicaKeys)
    {
        public static ReplicaKeys Create(EpochConfiguration configuration, ReplicaId replica) =>
            ReplicaKeys.Generate(configuration.ChainId, SignatureSuites.Get(configuration.Signatures), replica, token: null);
    }

    extension(RocksDbStore)
    {
        public static RocksDbStore Open(string path, ChainId chain, ProtocolLimits limits, Durability durability) =>
            RocksDbStore.Open(path, chain, replica: null, limits, durability);
    }

    extension(BatchResults)
    {
        public static BatchResults? TryRead(ClientId client, long firstSequence, int count, ReadOnlyMemory<byte> encoded) =>
            BatchResults.TryRead(client, firstSequence, count, encoded, null);
    }

    extension(ClientTable)
    {
        public static ClientTable? TryRead(ref CanonicalReader reader, ProtocolLimits limits, ClientTableCounters counters) =>
            ClientTable.TryRead(ref reader, limits, limits.ClientWindow, counters);
    }

    public static BatchResults Execute(this ClientTable table, CommandBatch batch, IStateMachine machine, Height height = default) =>
        table.Execute(batch, machine, new CommandContext { Height = height });

    public static byte[] Encode(this DisseminationMessage message)
    {
        var bytes = new byte[message.Size];
        message.WriteTo(bytes);
        return bytes;
    }

    public static (int Start, int Length) RangeOf(this SnapshotManifest manifest, int chunk) =>
        (checked((int)manifest.StartOf(chunk)), manifest.LengthOf(chunk));
}
