using System.Buffers.Binary;
using System.Collections.Concurrent;

namespace HotStuff.Typed;

/// <summary>Generates the request ids of a client's unnamed commands. Thread-safe.</summary>
internal sealed class GeneratedIds(IHotStuffClient client)
{
    private readonly ClientCapabilities _capabilities = ClientCapabilities.Of(client);

    // It never has more slots than the client has had commands in flight. A stack keeps the slots in use few after a burst.
    private readonly ConcurrentStack<byte[]> _free = new();

    public byte[] Next(DateTimeOffset now)
    {
        // Slots rely on each submission running at most once. An application's wrapper might repeat one.
        if (_capabilities.Source == client && _capabilities.Sessions.RunsAtMostOnce && _capabilities.Limits() is { TypedFormat: >= 3 })
            return _free.TryPop(out var free) ? free : SlotId.New(_capabilities.Runtime);

        // With ascending ids, only a few pages of an incremental snapshot change. The rest is unpredictable, or another client could take
        // the id first.
        var id = new byte[Envelope.IdBytes];
        BinaryPrimitives.WriteInt64BigEndian(id, now.ToUnixTimeMilliseconds() << 16);
        _capabilities.Runtime.FillRandom(id.AsSpan(6));
        return id;
    }

    /// <summary>Frees the slot of a request that has its response, and of which no attempt can still run.</summary>
    public void Release(byte[] request)
    {
        if (Envelope.Read(request) is { Kind: RequestKind.Command, Id: var id } && SlotId.Is(id) && SlotId.After(id) is { } next)
            _free.Push(next);
    }
}
