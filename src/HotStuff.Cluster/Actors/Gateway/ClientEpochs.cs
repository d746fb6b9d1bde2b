using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Clients;

/// <summary>Serves epoch handovers to clients and accepts their epoch proposals. Thread-safe.</summary>
internal sealed class ClientEpochs(Func<EpochConfiguration> current, Func<EpochChain> known, Func<NextEpoch, string?> propose)
{
    // Checking a proposal's keys is slow, so each slot checks one at a time. Drafts that faulty validators can sign alone share a slot.
    // Each other draft has two, with and without a quorum, so that replaying one draft cannot crowd out another.
    private readonly ConcurrentDictionary<(Digest Draft, bool HasQuorum), bool> _checking = new();

    public EpochConfiguration Current => current();

    /// <summary>The largest limits of all epochs, because a client may not know the current epoch yet.</summary>
    public Func<ProtocolLimits> Largest { get; init; } = () => current().Limits;

    /// <inheritdoc cref="EpochOperations.Withdraw"/>
    public Func<ReadOnlyMemory<byte>, string?> Withdraw { get; init; } = _ => "this replica keeps no drafts";

    /// <summary>The handovers from an epoch on, as many as fit in one reply.</summary>
    public Handovers Since(Epoch epoch)
    {
        var handovers = new Handovers();
        var room = Frame.HandoversBytes;
        foreach (var handover in known().Since(epoch))
        {
            var encoded = HandoverCodec.Encode(handover);
            room -= encoded.Length;
            if (room < 0 && handovers.Encoded.Count > 0)
                break;
            handovers.Encoded.Add(UnsafeByteOperations.UnsafeWrap(encoded));
        }

        return handovers;
    }

    /// <summary>Handles a proposal. Approvals, which attackers lack, are checked before the expensive keys.</summary>
    /// <returns>Why the epoch cannot begin yet; null if the proposal was submitted.</returns>
    public string? Propose(ReadOnlyMemory<byte> encoded)
    {
        if (CommandSegment.TryRead(ref encoded, int.MaxValue) is not { } change || !encoded.IsEmpty || !EpochChange.IsChange(change))
            return "it is not a valid proposal for an epoch";
        var expected = Current.Epoch.Next;
        if (EpochChange.NextOf(change) != expected)
            return $"it is for epoch {change.FirstSequence}, and epoch {expected.Number} comes next";
        if (NextEpoch.CountApprovals(change, Current) is not var (draft, approvals))
            return "it breaks a rule for epochs";
        if (approvals == 0)
            return $"no validator of epoch {Current.Epoch.Number} has approved it";
        var slot = approvals < Current.Committee.OneHonest ? default : (draft, approvals >= Current.Committee.Quorum);
        if (!_checking.TryAdd(slot, true))
            return "another proposal is being checked: send it again";
        try
        {
            return NextEpoch.TryRead(change) is { } next ? propose(next) : "it breaks a rule for epochs";
        }
        finally
        {
            _checking.TryRemove(slot, out _);
        }
    }
}
