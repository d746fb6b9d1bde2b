using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>
/// Verifies, stores and relays the validators' signed address notices, from any source. A notice ends with its key. Thread-safe.
/// </summary>
/// <param name="epochOf">The epoch that has a validator's current key; null for a replica that may not announce addresses.</param>
/// <param name="time">Limits how often a validator moves.</param>
internal sealed class NodeAddresses(Func<ReplicaId, EpochConfiguration?> epochOf, TimeProvider time)
{
    /// <summary>Each move costs the consensus thread an update of the links. A replica repeats its notice until it is connected.</summary>
    public static readonly TimeSpan MovePause = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly AddressBook _book = new();
    private readonly Dictionary<ReplicaId, long> _movedAt = [];

    /// <summary>Called with each notice that changes an address.</summary>
    public Action<AddressNotice>? Moved { get; set; }

    /// <summary>Returns a node with the address that applies without a notice.</summary>
    public Func<Validator, Validator> Expected { get; init; } = node => node;

    /// <summary>Returns the node with its announced address, or else the expected one.</summary>
    public Validator Present(Validator node) => Announced(node, epochOf(node.Replica)) ?? Expected(node);

    /// <summary>Returns the node with the address that its key of an epoch has announced; null without such a notice.</summary>
    public Validator? Announced(Validator node, EpochConfiguration? epoch) =>
        epoch?.Find(node.Replica) is { } signer && _book.Find(signer) is { } notice ? node with { Address = notice.Address } : null;

    /// <summary>The date for a replica's own notice. It must supersede one that the replica signed while its clock was ahead.</summary>
    public DateTimeOffset NextDateOf(ReplicaId self)
    {
        var known = Math.Min(NoticeOf(self)?.Number ?? 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds() - 1);
        return DateTimeOffset.FromUnixTimeMilliseconds(Math.Max(time.GetUtcNow().ToUnixTimeMilliseconds(), known + 1));
    }

    public AddressNotices Exchange(AddressNotices notices)
    {
        foreach (var encoded in notices.Encoded)
        {
            if (AddressNotice.TryDecode(encoded.Memory) is { } notice)
                Take(notice);
        }

        var known = _book.Notices.Where(notice => notice == NoticeOf(notice.Replica));
        return new AddressNotices { Id = notices.Id, Encoded = { known.Select(one => UnsafeByteOperations.UnsafeWrap(one.Encode())) } };
    }

    /// <summary>Accepts a notice if it is the newest that the validator's current key has signed.</summary>
    public void Take(AddressNotice notice)
    {
        if (epochOf(notice.Replica) is not { } epoch || epoch.Find(notice.Replica) is not { } signer
            || _book.Find(signer)?.Number >= notice.Number || !notice.IsSigned(epoch.ChainId, epoch.Identities))
        {
            return;
        }

        lock (_lock)
        {
            var isMove = Present(signer).Address != notice.Address;
            if (isMove && _movedAt.TryGetValue(notice.Replica, out var last) && time.GetElapsedTime(last) < MovePause)
                return;
            if (!_book.Take(notice, signer.IdentityKey) || !isMove)
                return;
            _movedAt[notice.Replica] = time.GetTimestamp();
        }

        Moved?.Invoke(notice);
    }

    private AddressNotice? NoticeOf(ReplicaId replica) => epochOf(replica)?.Find(replica) is { } signer ? _book.Find(signer) : null;
}
