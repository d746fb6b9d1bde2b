using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;

namespace HotStuff.Cluster.Gateway;

/// <summary>The epoch, the digest of the topic, and the height after which a page has the first changes.</summary>
internal readonly record struct PageStart(Epoch Epoch, Digest Topic, Height After);

/// <summary>A page of a change feed, which the gateway signs once, however many subscribers get it.</summary>
internal sealed class SignablePage(PageStart start, Height height, ReadOnlyMemory<byte> bytes, ClientId? filteredFor)
{
    private Signed? _signed;

    public PageStart Start => start;

    public Height Height => height;

    public ReadOnlyMemory<byte> Bytes => bytes;

    /// <summary>Null if the signer was unavailable.</summary>
    public Signed? TrySign(IReplicaSigner signer, ChainId chain, Digest history)
    {
        _signed ??= ConnectionStatements.Sign(signer, chain, ConnectionStatements.AnyConnection, FrameType.Push, new PushedPage
        {
            Epoch = (ulong)start.Epoch.Number,
            Topic = WireValues.ToWire(start.Topic),
            After = (ulong)start.After.Number,
            Height = (ulong)height.Number,
            Page = UnsafeByteOperations.UnsafeWrap(bytes),
            Session = filteredFor is { } session ? WireValues.ToWire(session) : ByteString.Empty,
            HistoryId = WireValues.HistoryToWire(history),
        });
        return _signed.Signature.IsEmpty ? null : _signed;
    }
}
