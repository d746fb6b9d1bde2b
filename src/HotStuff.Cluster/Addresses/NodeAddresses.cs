using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>Verifies, stores and relays the replicas' signed address notices, from any source. Thread-safe.</summary>
internal sealed class NodeAddresses(
    ChainId chain,
    AddressBook book,
    Func<ReplicaId, ReplicaAddress?> addressOf,
    Func<ReplicaId, ReadOnlyMemory<byte>, Signature, bool> verify,
    Action<AddressNotice> moved)
{
    public AddressNotices Exchange(AddressNotices notices)
    {
        foreach (var encoded in notices.Encoded)
        {
            if (AddressNotice.TryDecode(encoded.Memory) is { } notice)
                Take(notice);
        }

        var known = book.Notices.Select(notice => UnsafeByteOperations.UnsafeWrap(notice.Encode()));
        return new AddressNotices { Id = notices.Id, Encoded = { known } };
    }

    /// <summary>Accepts a notice if its replica signed it and it is the newest.</summary>
    public void Take(AddressNotice notice)
    {
        var known = book.Notices.FirstOrDefault(known => known.Replica == notice.Replica);
        if (known?.Number >= notice.Number || !verify(notice.Replica, notice.Statement(chain), notice.Signature))
            return;
        var before = addressOf(notice.Replica);
        if (book.Take(notice) && before is not null && before != notice.Address)
            moved(notice);
    }
}
