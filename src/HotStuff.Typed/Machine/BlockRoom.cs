using HotStuff.Consensus;

namespace HotStuff.Typed;

/// <summary>
/// Counts what a block writes, because a replica holds that in memory until the block ends. The weights and limits are part of typed
/// format 5.
/// </summary>
/// <remarks>
/// In a full block, each member may still write its share of the limit. Otherwise one member could keep out the commands of all others.
/// </remarks>
internal sealed class BlockRoom(MachineState state)
{
    // The approximate memory overhead of an entry.
    private const int EntryBytes = 64;

    private bool _hasBegun;

    /// <summary>Whether the running request may take a step of timers. Only a block's first one does.</summary>
    public bool MayRunTimers => !_hasBegun || !state.Format.BoundsBlocks;

    public bool IsFull => state.Clock.BlockBytes >= Limit;

    public bool AdmitsCaller =>
        !IsFull || (state.Caller is { } grant && ShareUsedBy(grant) < Limit / Math.Max(1, state.Owners.Current.Count));

    // 16 MiB.
    private long Limit => 4L * state.StepBytes;

    public void BeginCommand()
    {
        ref var clock = ref state.Clock;
        _hasBegun = clock.BlockHeight == state.Context.Height.Number;
        if (!_hasBegun || !state.Format.BoundsBlocks)
            (clock.BlockHeight, clock.BlockBytes) = (state.Context.Height.Number, 0);
    }

    /// <summary>Each step of timers has its own room, and so have the commands, which timers could otherwise keep out.</summary>
    public void StartAgain() => state.Clock.BlockBytes = 0;

    /// <summary>Counts the writes that the rules have made.</summary>
    public void AddWrites()
    {
        if (!state.Format.BoundsBlocks)
            return;
        var bytes = 0L;
        using var written = state.Tables.OpenChanges();
        for (written?.Seek([]); written is { IsValid: true }; written.Next())
            bytes += EntryBytes + written.Key.Length + (written.IsRemoval ? 0 : written.Value.Length);
        Add(bytes);
    }

    public void Add(long bytes)
    {
        if (!state.Format.BoundsBlocks)
            return;
        if (IsFull && state.Caller is { } grant)
            state.Store.Put(KeyOf(grant), [.. OwnKeys.BytesOf(state.Clock.BlockHeight), .. OwnKeys.BytesOf(ShareUsedBy(grant) + bytes)]);
        state.Clock.BlockBytes += bytes;
        state.Store.WrittenBytes += bytes;
    }

    private static byte[] KeyOf(ClientGrant grant) => [0, (byte)OwnEntry.BlockShare, .. grant.OwnerBytes.Span];

    private long ShareUsedBy(ClientGrant grant)
    {
        var entry = new CanonicalReader(state.Store.Entries.TryGet(KeyOf(grant), out var stored) ? stored : []);
        return entry.Int64() == state.Clock.BlockHeight ? entry.Int64() : 0;
    }
}
