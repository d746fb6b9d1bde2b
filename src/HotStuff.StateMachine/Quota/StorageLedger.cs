using System.Buffers;
using System.Runtime.InteropServices;

namespace HotStuff.StateMachine;

/// <summary>How far a command may raise its payer's usage.</summary>
internal enum Allowance
{
    /// <summary>Up to the quota. A command that does not enlarge the state as a whole gets the <see cref="Reserve"/>.</summary>
    Quota,

    /// <summary>Up to twice the quota, for the small writes that a member needs in order to clean up.</summary>
    Reserve,
    Unlimited,
}

/// <summary>Returns the member that pays for an entry in place of the caller, or null.</summary>
internal delegate string? EntryPayer(ReadOnlySpan<byte> key);

/// <summary>
/// Charges the growth of each entry to the member that causes it, and refunds it when the entry shrinks. So no command raises the usage of
/// another member (docs/internals/state-storage.md, "Storage quota"). Its rules and sizes are part of the replicated state.
/// </summary>
internal sealed class StorageLedger
{
    /// <summary>What an entry costs besides its key and value: about the memory of its trailer, its header and its index slots.</summary>
    public const int EntryBytes = 64;

    public const string RefusalCode = "StorageQuotaExceeded";

    /// <summary>Explains a refusal. Typed state machines store this text, so it must not change.</summary>
    public const string Refusal =
        "the write would exceed this member's storage quota: delete data, or have the chain's owners raise the quota";

    private const string AllClients = "all";

    private readonly IEntries _stored;
    private readonly PayerTrailer _trailer;
    private readonly StorageAccounts _accounts;

    // The shares of the entry that was loaded last.
    private readonly List<PaidShare> _shares = [];
    private ushort? _payer;
    private long? _quota;

    private StorageLedger(IEntries stored, PayerTrailer trailer, StorageAccounts accounts)
    {
        (_stored, _trailer, _accounts) = (stored, trailer, accounts);
        Visible = new VisibleEntries(stored, trailer);
    }

    /// <summary>The key of the entry with the marker and the accounts. It is the only key that no state machine can use.</summary>
    public static ReadOnlySpan<byte> Key => [];

    public VisibleEntries Visible { get; }

    public static bool IsEncoding(ReadOnlySpan<byte> value) => TryReadAccounts(value) is not null;

    /// <summary>Null if the state has never had a quota.</summary>
    public static StorageLedger? Open(IEntries stored) => stored.TryGet(Key, out var value) && TryReadAccounts(value) is { } accounts
        ? new StorageLedger(stored, PayerTrailer.OfLedger(value), accounts)
        : null;

    /// <summary>Adds an empty ledger to a state. Nobody pays for the existing entries.</summary>
    public static void Create(IEntries stored, in CommandContext context)
    {
        Span<byte> marker = stackalloc byte[PayerTrailer.MarkerBytes];
        context.FillRandom(marker);
        stored.Put(Key, marker);
    }

    public List<MemberUsage> Usage() => _accounts.ToList();

    public void ChargeCaller(in CommandContext context) =>
        (_payer, _quota) = (_accounts.Of(context.Grant?.Owner ?? AllClients), context.StorageQuota);

    /// <summary>Charges the next writes, without a limit, to the member that first paid for an entry.</summary>
    public void ChargeCreatorOf(ReadOnlySpan<byte> key)
    {
        Load(key);
        (_payer, _quota) = (_shares.Count > 0 ? _shares[0].Account : null, null);
    }

    public void ChargeNobody() => (_payer, _quota) = (null, null);

    /// <summary>Whether the payer may make all of these writes and removals.</summary>
    public bool Allows(EntryTable changes, Allowance allowance, EntryPayer? exempt)
    {
        // The memory of the changes is an upper bound of their size, which saves the reads unless the payer is near its quota.
        if (HasRoom(changes.Bytes + ((long)changes.Count * EntryBytes), allowance))
            return true;
        var (charge, total) = (0L, 0L);
        using var change = changes.OpenCursor();
        for (change.Seek([]); change.IsValid; change.Next())
        {
            if (exempt?.Invoke(change.Key) is not null)
                continue;
            var growth = (change.IsRemoval ? 0 : SizeOf(change.Key, change.Value.Length)) - Load(change.Key);
            charge += Math.Max(growth, OwnShare() is >= 0 and var own ? -_shares[own].Bytes : 0);
            total += growth;
        }

        return HasRoom(charge, total <= 0 ? Allowance.Reserve : allowance);
    }

    public bool TryPut(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, Allowance allowance, bool isKnownAbsent, string? payer)
    {
        _shares.Clear();
        var growth = SizeOf(key, value.Length) - (isKnownAbsent ? 0 : Load(key));
        if (!HasRoom(growth, allowance))
            return false;
        (var caller, _payer) = (_payer, payer is null ? _payer : _accounts.Of(payer));
        if (growth > 0)
            Charge(growth);
        else
            Refund(-growth);
        _payer = caller;
        _stored.Put(key, _trailer.Join(value, CollectionsMarshal.AsSpan(_shares)));
        return true;
    }

    public void Delete(ReadOnlySpan<byte> key)
    {
        Refund(Load(key));
        _stored.Delete(key);
    }

    /// <summary>Writes the accounts to their entry. Commands leave that out, so that a block writes the entry only once.</summary>
    public bool TrySave()
    {
        if (!_accounts.HasChanged)
            return false;
        var value = new ArrayBufferWriter<byte>();
        value.Write(_trailer.Marker);
        _accounts.Write(value);
        _stored.Put(Key, value.WrittenSpan);
        return true;
    }

    private static StorageAccounts? TryReadAccounts(ReadOnlySpan<byte> value) =>
        value.Length < PayerTrailer.MarkerBytes ? null : StorageAccounts.TryRead(value[PayerTrailer.MarkerBytes..]);

    private static int SizeOf(ReadOnlySpan<byte> key, int valueBytes) => EntryBytes + key.Length + valueBytes;

    private bool HasRoom(long charge, Allowance allowance) =>
        charge <= 0 || allowance == Allowance.Unlimited || _quota is not { } quota || _payer is not { } payer
        || _accounts[payer] + charge <= (allowance == Allowance.Reserve ? 2 * quota : quota);

    /// <summary>Reads an entry's shares, and returns its size; 0 if it is absent.</summary>
    private int Load(ReadOnlySpan<byte> key)
    {
        _shares.Clear();
        return _stored.TryGet(key, out var stored) ? SizeOf(key, _trailer.Split(stored, _shares)) : 0;
    }

    /// <summary>The position of the payer's share, or -1.</summary>
    private int OwnShare()
    {
        var position = _shares.Count - 1;
        while (position >= 0 && _shares[position].Account != _payer)
            position--;
        return position;
    }

    private void Charge(int bytes)
    {
        if (_payer is not { } payer)
            return;
        if (OwnShare() is >= 0 and var own)
            _shares[own] = new PaidShare(payer, _shares[own].Bytes + bytes);
        else
            _shares.Add(new PaidShare(payer, bytes));
        _accounts.Add(payer, bytes);
    }

    /// <summary>Refunds the payer's own share first, and then the newest of the others.</summary>
    private void Refund(int bytes)
    {
        while (bytes > 0 && _shares.Count > 0)
        {
            var position = OwnShare() is >= 0 and var own ? own : _shares.Count - 1;
            var (account, paid) = _shares[position];
            if (paid > bytes)
                _shares[position] = new PaidShare(account, paid - bytes);
            else
                _shares.RemoveAt(position);
            _accounts.Add(account, -Math.Min(paid, bytes));
            bytes -= paid;
        }
    }
}
