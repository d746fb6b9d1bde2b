using HotStuff.Crypto;

namespace HotStuff.Signer;

/// <summary>
/// Finds out whether an epoch has replaced the keys that a signer cannot use. The node cannot follow the chain without keys, so it asks
/// the other replicas as a client. Not thread-safe.
/// </summary>
/// <param name="askEpochs">Returns verified epochs, oldest first, in bounded time.</param>
/// <param name="time">Limits how often the replicas are asked.</param>
internal sealed class KeySuccession(Func<Task<EpochConfiguration[]>> askEpochs, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private Task<EpochConfiguration[]>? _asking;
    private long _askedAt;
    private EpochConfiguration[] _epochs = [];

    /// <summary>The <see cref="SignerFrameKind.Find"/> request for the keys' successors; null while none are known. Never waits.</summary>
    public byte[]? RequestFor(SignerGreeting lost)
    {
        if (_asking is { IsCompletedSuccessfully: true })
            _epochs = _asking.Result;
        if (_asking is null || (_asking.IsCompleted && time.GetElapsedTime(_askedAt) >= Interval))
            (_asking, _askedAt) = (askEpochs(), time.GetTimestamp());
        if (_epochs.LastOrDefault()?.FindNode(lost.Replica) is not { } successor || lost.Keys.AreOf(successor))
            return null;
        // If no epoch lists the lost keys, they are newer than what the replicas have reported.
        return Array.FindLast(_epochs, epoch => epoch.FindNode(lost.Replica) is { } before && lost.Keys.AreOf(before)) is { } last
            ? [.. ReplicaPublicKeys.Of(successor).Name.Span, .. SignerFrame.Encode(last.Epoch)]
            : null;
    }
}
