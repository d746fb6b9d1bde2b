using Google.Protobuf;
using HotStuff.ClientProtocol;

namespace HotStuff.Client.Sessions;

/// <summary>The client's side of one link's <see cref="ReplyKey"/>s. Any thread may verify; the link's reader does the rest.</summary>
internal sealed class ReplyKeys(TimeProvider time, HostRuntime runtime)
{
    // The newest key and its predecessor, which another thread of the replica may have used while the newest was sent.
    private volatile ReplyKey[] _keys = [];
    private (byte[] Private, ByteString Public)? _offer;
    private long? _offeredAt;

    /// <summary>Starts over for a new connection.</summary>
    public void Reset()
    {
        _keys = [];
        _offer = null;
        _offeredAt = null;
    }

    /// <summary>Returns an offer to send, if one is due and none is unanswered.</summary>
    public KeyExchange? TryOffer()
    {
        if (_offer is not null || (_offeredAt is { } last && time.GetElapsedTime(last) < ReplyKey.RenewedAfter))
            return null;
        var own = runtime.RandomBytes(ReplyKey.Size);
        _offer = (own, ReplyKey.PublicKeyOf(own));
        _offeredAt = time.GetTimestamp();
        return new KeyExchange { ClientKey = _offer.Value.Public };
    }

    /// <summary>Forgets an offer that could not be sent.</summary>
    public void WithdrawOffer() => _offer = null;

    /// <summary>Takes a response that the replica's identity key has signed; false unless it answers the open offer.</summary>
    /// <remarks>The key's life counts from the offer, so that holding back the response does not extend it.</remarks>
    public bool TryAccept(KeyExchange exchange)
    {
        if (_offer is not { } offer || exchange.ClientKey != offer.Public
            || ReplyKey.TryAgree(offer.Private, exchange.ReplicaKey, exchange, _offeredAt!.Value) is not { } key)
        {
            return false;
        }

        _offer = null;
        _keys = [key, .. _keys.Take(1)];
        return true;
    }

    public bool Verify(ReadOnlySpan<byte> statement, ByteString mac)
    {
        foreach (var key in _keys)
        {
            if (time.GetElapsedTime(key.OfferedAt) < ReplyKey.AcceptedFor && key.Verify(statement, mac))
                return true;
        }

        return false;
    }
}
