using System.Buffers;
using System.Text;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Client.Tests.Support;

/// <summary>A state with entries at a height, and the proofs that replicas give for it.</summary>
internal sealed class TestCheckpoint
{
    private readonly byte[] _snapshot;
    private readonly EntryTree _tree;
    private readonly ChainId _chain;
    private readonly Height _height;

    public TestCheckpoint(ChainId chain, long height, params (string Key, string Value)[] entries)
    {
        (_chain, _height) = (chain, new Height(height));
        var store = new KeyValueStore();
        foreach (var (key, value) in entries)
            store.Apply(KeyValueCommand.Put(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value)), new ArrayBufferWriter<byte>());
        var snapshot = new ArrayBufferWriter<byte>();
        store.Snapshot(snapshot);
        _snapshot = snapshot.WrittenSpan.ToArray();
        using var builder = new EntryTreeBuilder(store, Open(0), 0);
        _tree = builder.Read(int.MaxValue)!;
    }

    public KeyProof Prove(ReadOnlyMemory<byte> key, Func<byte[], HotStuff.Consensus.Signature> sign, Epoch epoch = default)
    {
        var statement = SignedBytes.Entries(_chain, epoch, _height, default, _tree.Count, _tree.Root);
        return KeyProofValues.ToWire(epoch, _height, default, _tree.Count, _tree.Prove(key, Open), sign(statement));
    }

    private MemoryStream Open(long start) => new(_snapshot[(int)start..]);
}
