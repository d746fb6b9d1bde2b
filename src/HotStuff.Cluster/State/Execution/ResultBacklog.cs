using Akka.Actor;

namespace HotStuff.Cluster;

/// <summary>
/// Backpressure from gateway to executor. Signing and sending long results is slower than execution, so unsent results would otherwise fill
/// the memory. Only the executor uses it.
/// </summary>
internal sealed class ResultBacklog
{
    private const long MaxBytes = 16 * 1024 * 1024;
    private const long BytesPerAcknowledgement = MaxBytes / 4;

    private long _bytes;
    private long _sinceRequest;

    public bool IsFull => _bytes >= MaxBytes;

    /// <summary>Counts results that were just sent to the gateway.</summary>
    public void Add(IActorRef gateway, long bytes)
    {
        _bytes += bytes;
        _sinceRequest += bytes;
        if (_sinceRequest < BytesPerAcknowledgement)
            return;
        gateway.Tell(new AcknowledgeResults(_sinceRequest));
        _sinceRequest = 0;
    }

    public void Acknowledge(long bytes) => _bytes -= bytes;
}
