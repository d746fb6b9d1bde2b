using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>
/// Backpressure from gateway to executor. Signing and sending long results is slower than execution, so they would fill the memory.
/// </summary>
internal sealed class UntakenResults
{
    private const long MostBytes = 16 * 1024 * 1024;

    // Bytes between pings to the gateway. Its reply acknowledges all earlier results.
    private const long BytesToReceipt = MostBytes / 4;

    private long _bytes;
    private long _sinceReceipt;

    public bool IsFull => _bytes >= MostBytes;

    public void Add(IActorRef gateway, long bytes)
    {
        _bytes += bytes;
        _sinceReceipt += bytes;
        if (_sinceReceipt < BytesToReceipt)
            return;
        gateway.Tell(new Identify(_sinceReceipt));
        _sinceReceipt = 0;
    }

    public void Take(ActorIdentity receipt) => _bytes -= (long)receipt.MessageId;
}
