using System.Runtime.InteropServices;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster.Gateway;

/// <summary>
/// Keeps batches beyond a member's command quota out of this replica's mempool (docs/internals/commands-and-blocks.md, "The command
/// quota"). Thread-safe.
/// </summary>
/// <remarks>
/// The ledger knows only batches that have run. So each admitted batch also has a claim on its origin's tab until it is committed. If no
/// member pays for it then, it stays on that tab as waste.
/// </remarks>
internal sealed class CommandBudget(TimeProvider time)
{
    // Twice what an honest peer forwards for clients without rights.
    private const long MinAllowance = 2 * DenialBudget.MaxBytes;
    private const int QuotaPerAllowance = 16;

    // Peers must accept what a gateway has admitted by an earlier ledger.
    private const int QuotasForPeers = 2;
    private const int MaxClaimsPerTab = 16_384;

    // Consensus can lose a batch without notice.
    private static readonly TimeSpan MaxClaimAge = TimeSpan.FromMinutes(2);

    private readonly Lock _lock = new();

    // No peer stands for this gateway's clients, and no owner for a peer's allowance.
    private readonly Dictionary<(ReplicaId? Peer, string? Owner), Tab> _tabs = [];
    private readonly Dictionary<BatchKey, List<Claim>> _claims = [];
    private long _sweptAt = time.GetTimestamp();

    /// <summary>The executor's latest ledger; null without a quota.</summary>
    public CommandLedger? Ledger { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="Accounts.Gateways"/>
    public int Gateways { get; set; } = 1;

    /// <summary>Claims room for a local client's batch. Each gateway may have 1/n of what the member has left in flight.</summary>
    public bool TryAdmit(string? owner, CommandBatch batch)
    {
        if (Ledger is not { } ledger)
            return true;
        lock (_lock)
            return owner is not null && TryClaim(TabOf(peer: null, owner), batch, RoomOf(owner, ledger, quotas: 1));
    }

    /// <summary>Whether this gateway would have no room for the member even without batches in flight.</summary>
    public bool IsUsedUp(string? owner)
    {
        if (Ledger is not { } ledger || owner is null)
            return false;
        lock (_lock)
            return TabOf(peer: null, owner).Waste >= RoomOf(owner, ledger, quotas: 1);
    }

    /// <summary>Claims room for a peer's batch: that of its owner, if known, or else the peer's allowance.</summary>
    public bool TryAccept(ReplicaId peer, string? owner, CommandBatch batch)
    {
        if (Ledger is not { } ledger)
            return true;
        lock (_lock)
        {
            return (owner is not null && TryClaim(TabOf(peer, owner), batch, RoomOf(owner, ledger, QuotasForPeers)))
                || TryClaim(TabOf(peer, owner: null), batch, AllowanceUnder(ledger));
        }
    }

    /// <summary>Ends the claims of a committed batch. <paramref name="payer"/> is the owner that the ledger has charged, if any.</summary>
    public void Settle(BatchKey batch, string? payer)
    {
        if (Ledger is not { } ledger)
            return;
        lock (_lock)
        {
            if (!_claims.Remove(batch, out var claims))
                return;
            // Otherwise a member far above its quota could reuse an allowance without end, by hiding whose its sessions are.
            var refundsAllowance = payer is not null && RoomOf(payer, ledger, QuotasForPeers) > 0;
            foreach (var claim in claims)
                claim.Tab.Release(claim.Bytes, isWaste: claim.Tab.IsAllowance ? !refundsAllowance : payer is null);
        }
    }

    /// <summary>Drains the waste, and drops the claims of lost batches.</summary>
    public void Sweep()
    {
        lock (_lock)
        {
            var drained = Ledger is { } ledger ? AllowanceUnder(ledger) * time.GetElapsedTime(_sweptAt).TotalHours : double.MaxValue;
            _sweptAt = time.GetTimestamp();
            foreach (var (batch, claims) in _claims)
            {
                for (; claims is [var first, ..] && time.GetElapsedTime(first.At, _sweptAt) >= MaxClaimAge; claims.RemoveAt(0))
                    first.Tab.Release(first.Bytes, isWaste: false);
                if (claims.Count == 0)
                    _claims.Remove(batch);
            }

            foreach (var (key, tab) in _tabs)
            {
                tab.Waste = Math.Max(0, tab.Waste - drained);
                if (tab is { Claims: 0, Waste: 0 })
                    _tabs.Remove(key);
            }
        }
    }

    private long AllowanceUnder(CommandLedger ledger) => Math.Max(MinAllowance, ledger.Quota / QuotaPerAllowance / Gateways);

    // By the local clock, because block time stops on an idle chain.
    private long RoomOf(string owner, CommandLedger ledger, int quotas) =>
        ((quotas * ledger.Quota) - ledger.UsedBy(owner, time.GetUtcNow())) / Gateways;

    private Tab TabOf(ReplicaId? peer, string? owner) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_tabs, (peer, owner), out _) ??= new() { IsAllowance = owner is null };

    // The last batch may overdraw the room, so that a batch of any size gets through.
    private bool TryClaim(Tab tab, CommandBatch batch, long room)
    {
        var bytes = batch.Encoded.Length + CommandLedger.BlockOverhead;
        var claims = _claims.GetValueOrDefault(batch.Key) ?? [];
        var known = claims.FindIndex(claim => claim.Tab == tab);
        var isCovered = known >= 0 && claims[known].Bytes >= bytes;
        if (!isCovered && (tab.Claimed + tab.Waste >= room || tab.Claims >= MaxClaimsPerTab))
            return false;
        if (known >= 0)
        {
            bytes = Math.Max(bytes, claims[known].Bytes);
            tab.Release(claims[known].Bytes, isWaste: false);
            claims.RemoveAt(known);
        }

        claims.Add(new Claim(tab, bytes, time.GetTimestamp()));
        _claims[batch.Key] = claims;
        tab.Add(bytes);
        return true;
    }

    private readonly record struct Claim(Tab Tab, int Bytes, long At);

    private sealed class Tab
    {
        public required bool IsAllowance { get; init; }

        public int Claims { get; private set; }

        public long Claimed { get; private set; }

        public double Waste { get; set; }

        public void Add(int bytes) => (Claims, Claimed) = (Claims + 1, Claimed + bytes);

        public void Release(int bytes, bool isWaste) =>
            (Claims, Claimed, Waste) = (Claims - 1, Claimed - bytes, Waste + (isWaste ? bytes : 0));
    }
}
