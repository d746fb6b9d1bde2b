using System.Buffers.Binary;

namespace HotStuff.Typed;

/// <summary>
/// The parts of the room for stored responses. Anyone can send commands that are refused, so their responses must not displace those of
/// commands that the rules accept.
/// </summary>
internal enum ResponsePool : byte
{
    /// <summary>Responses of named commands that changed the state.</summary>
    Writing = 1,
    Other = 2,

    /// <summary>Responses of unnamed commands that changed the state.</summary>
    Unnamed = 3,
}

/// <summary>The limits of the stored responses.</summary>
/// <param name="Shared">The limit of the rules, which all callers share.</param>
/// <param name="PerMember">The chain's quota. It replaces that limit, except for <see cref="ResponsePool.Unnamed"/>.</param>
internal readonly record struct ResponseLimits(long Shared, long? PerMember)
{
    private const int OtherPoolDivisor = 16;

    public ResponseLimits Of(ResponsePool pool) => pool switch
    {
        ResponsePool.Other => new(Shared / OtherPoolDivisor, PerMember / OtherPoolDivisor),
        ResponsePool.Unnamed => new(Shared, PerMember: null),
        _ => this,
    };
}

/// <summary>Bounds the stored responses, in total and for each caller.</summary>
internal sealed class ResponseQuota(EntryStore store)
{
    private const int ChargeHeadBytes = 1 + 4;

    /// <summary>What a response costs whom, which is stored with it: the pool (1), the bytes (4) and the accounts.</summary>
    public static byte[] ChargeFor(Requester requester, ResponsePool pool, int bytes)
    {
        var charge = new byte[ChargeHeadBytes + requester.Accounts.Length];
        charge[0] = (byte)pool;
        BinaryPrimitives.WriteInt32BigEndian(charge.AsSpan(1), bytes);
        requester.Accounts.CopyTo(charge, ChargeHeadBytes);
        return charge;
    }

    /// <summary>
    /// Of a shared limit, a caller may use as much as it leaves free for the others. So one caller gets half of a pool, and the next half
    /// of the rest.
    /// </summary>
    public bool HasRoom(ResponsePool pool, Requester requester, ResponseLimits limits, in Clock clock)
    {
        var (shared, perMember) = limits.Of(pool);
        if (perMember is not null)
            return UsageOfMember(pool, requester.Member, clock) < perMember;
        var free = shared - TotalOf(pool, clock);
        for (var accounts = requester.Accounts.AsSpan(); !accounts.IsEmpty; accounts = accounts[Requester.AccountBytes..])
            free -= UsageOf(KeyOf(pool, accounts));
        return free > 0;
    }

    /// <summary>
    /// A member's usage, and the lowest usage at which <see cref="HasRoom"/> can fail: that of a member with a single name or session.
    /// </summary>
    public (long Used, long Limit) ShareOf(ResponsePool pool, ReadOnlySpan<byte> member, ResponseLimits limits, in Clock clock)
    {
        var (shared, perMember) = limits.Of(pool);
        var used = UsageOfMember(pool, member, clock);
        var leftByOthers = shared - (TotalOf(pool, clock) - used);
        return (used, perMember ?? Math.Max(0, leftByOthers / (member.IsEmpty ? 2 : 3)));
    }

    public void Add(byte[] charge, ref Clock clock) => Count(charge, 1, ref clock);

    public void Refund(byte[] charge, ref Clock clock) => Count(charge, -1, ref clock);

    /// <summary>Replaces one charge with another; false if they have different payers.</summary>
    public bool TryReplace(ReadOnlySpan<byte> previous, byte[] charge, ref Clock clock)
    {
        if (!previous[ChargeHeadBytes..].SequenceEqual(charge.AsSpan(ChargeHeadBytes)))
            return false;
        if (previous.SequenceEqual(charge))
            return true;
        Refund(previous.ToArray(), ref clock);
        Add(charge, ref clock);
        return true;
    }

    private static long TotalOf(ResponsePool pool, in Clock clock) => pool switch
    {
        ResponsePool.Writing => clock.WritingResponseBytes,
        ResponsePool.Unnamed => clock.UnnamedResponseBytes,
        _ => clock.OtherResponseBytes,
    };

    private static byte[] KeyOf(ResponsePool pool, ReadOnlySpan<byte> accounts)
    {
        // With more than three parts, the compiler would build the key in a growing list.
        ReadOnlySpan<byte> prefix = [0, (byte)OwnEntry.Usage, (byte)pool];
        return [.. prefix, .. accounts[..Requester.AccountBytes]];
    }

    private void Count(byte[] charge, int sign, ref Clock clock)
    {
        var pool = (ResponsePool)charge[0];
        var bytes = sign * BinaryPrimitives.ReadInt32BigEndian(charge.AsSpan(1));
        if (pool == ResponsePool.Writing)
            clock.WritingResponseBytes += bytes;
        else if (pool == ResponsePool.Unnamed)
            clock.UnnamedResponseBytes += bytes;
        else
            clock.OtherResponseBytes += bytes;
        for (var accounts = charge.AsSpan(ChargeHeadBytes); !accounts.IsEmpty; accounts = accounts[Requester.AccountBytes..])
        {
            var key = KeyOf(pool, accounts);
            var usage = UsageOf(key) + bytes;
            if (usage == 0)
                store.Delete(key);
            else
                store.Put(key, OwnKeys.BytesOf(usage));
        }
    }

    private long UsageOfMember(ResponsePool pool, ReadOnlySpan<byte> member, in Clock clock) =>
        member.IsEmpty ? TotalOf(pool, clock) : UsageOf(KeyOf(pool, member));

    private long UsageOf(byte[] key) => store.Entries.TryGet(key, out var usage) ? BinaryPrimitives.ReadInt64BigEndian(usage) : 0;
}
