using System.Buffers.Binary;

namespace HotStuff.Typed;

/// <summary>
/// The two parts of the room for stored responses. Anyone can send commands that are refused, so their responses must not displace those of
/// commands that the rules accept.
/// </summary>
internal enum ResponsePool : byte
{
    /// <summary>Responses of commands that changed the state.</summary>
    Writing = 1,
    Other = 2,
}

/// <summary>Bounds the stored responses of typed format 2, in total and for each caller.</summary>
internal sealed class ResponseQuota(EntryStore store)
{
    private const int OtherPoolDivisor = 16;
    private const int ReceiptHeadBytes = 1 + 4;

    /// <summary>
    /// A caller may use as much as it leaves free for the others. So one caller gets half of a pool, and the next half of the rest.
    /// </summary>
    public bool HasRoom(ResponsePool pool, Requester requester, long maxBytes, in Clock clock)
    {
        var free = pool == ResponsePool.Writing
            ? maxBytes - clock.WritingResponseBytes
            : (maxBytes / OtherPoolDivisor) - clock.OtherResponseBytes;
        for (var accounts = requester.Accounts.AsSpan(); !accounts.IsEmpty; accounts = accounts[Requester.AccountBytes..])
            free -= UsageOf(KeyOf(pool, accounts));
        return free > 0;
    }

    /// <summary>Charges a response. Returns the receipt for <see cref="Refund"/>: the pool (1), the bytes (4) and the accounts.</summary>
    public byte[] Charge(ResponsePool pool, Requester requester, int bytes, ref Clock clock)
    {
        var receipt = new byte[ReceiptHeadBytes + requester.Accounts.Length];
        receipt[0] = (byte)pool;
        requester.Accounts.CopyTo(receipt, ReceiptHeadBytes);
        BinaryPrimitives.WriteInt32BigEndian(receipt.AsSpan(1), bytes);
        Count(receipt, 1, ref clock);
        return receipt;
    }

    public void Refund(byte[] receipt, ref Clock clock) => Count(receipt, -1, ref clock);

    private static byte[] KeyOf(ResponsePool pool, ReadOnlySpan<byte> accounts)
    {
        // With more than three parts, the compiler would build the key in a growing list.
        ReadOnlySpan<byte> prefix = [0, (byte)OwnEntry.Usage, (byte)pool];
        return [.. prefix, .. accounts[..Requester.AccountBytes]];
    }

    private void Count(byte[] receipt, int sign, ref Clock clock)
    {
        var pool = (ResponsePool)receipt[0];
        var bytes = sign * BinaryPrimitives.ReadInt32BigEndian(receipt.AsSpan(1));
        if (pool == ResponsePool.Writing)
            clock.WritingResponseBytes += bytes;
        else
            clock.OtherResponseBytes += bytes;
        for (var accounts = receipt.AsSpan(ReceiptHeadBytes); !accounts.IsEmpty; accounts = accounts[Requester.AccountBytes..])
        {
            var key = KeyOf(pool, accounts);
            var usage = UsageOf(key) + bytes;
            if (usage == 0)
                store.Delete(key);
            else
                store.Put(key, OwnKeys.BytesOf(usage));
        }
    }

    private long UsageOf(byte[] key) => store.Entries.TryGet(key, out var usage) ? BinaryPrimitives.ReadInt64BigEndian(usage) : 0;
}
