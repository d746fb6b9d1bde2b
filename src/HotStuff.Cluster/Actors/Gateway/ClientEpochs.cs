using System.Collections.Concurrent;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster.Gateway;

/// <summary>Serves epoch handovers to clients and accepts their epoch proposals. Thread-safe.</summary>
internal sealed class ClientEpochs(Func<EpochConfiguration> current, Func<EpochChain> known, Func<NextEpoch, Objection?> propose)
{
    private const string BreaksRule = "it breaks a rule for epochs";

    // Validating a draft's keys is slow. Drafts that faulty validators can sign alone take turns, and every other draft is validated once,
    // so that no replay can crowd out a submission.
    private readonly Lock _validating = new();
    private readonly ConcurrentDictionary<Digest, EpochConfiguration> _validated = new();

    public EpochConfiguration Current => current();

    /// <summary>The largest limits of all epochs, because a client may not know the current epoch yet.</summary>
    public Func<ProtocolLimits> Largest { get; init; } = () => current().Limits;

    /// <summary>The epochs that a Welcome names.</summary>
    public Func<EpochChain>? History { get; init; }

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
    public Objection? Propose(ReadOnlyMemory<byte> encoded)
    {
        if (CommandBatch.TryRead(ref encoded, int.MaxValue) is not { } change || !encoded.IsEmpty || !EpochChange.IsChange(change))
            return "it is not a valid proposal for an epoch";
        var epoch = Current;
        var expected = epoch.Epoch.Next;
        if (EpochChange.NextOf(change) != expected)
            return $"it is for epoch {change.FirstSequence}, and epoch {expected.Number} comes next";
        if (NextEpoch.CountApprovals(change, epoch) is not var (draft, approvals))
            return BreaksRule;
        if (approvals == 0)
            return $"no validator of epoch {epoch.Epoch.Number} has approved it";
        if (approvals >= epoch.Committee.OneHonest)
            return NextEpoch.TryReadWith(change, terms => ValidateOnce(draft, terms)) is { } backed ? propose(backed) : BreaksRule;
        if (!_validating.TryEnter())
            return "another proposal is being checked: send it again";
        try
        {
            return NextEpoch.TryRead(change) is { } next ? propose(next) : BreaksRule;
        }
        finally
        {
            _validating.Exit();
        }
    }

    private EpochConfiguration ValidateOnce(Digest draft, EpochTerms terms)
    {
        if (_validated.TryGetValue(draft, out var known))
            return known;
        if (_validated.Count >= PendingDraft.MaxDrafts || _validated.Values.Any(old => old.Epoch < terms.Epoch))
            _validated.Clear();
        return _validated[draft] = EpochConfiguration.Create("the change", terms);
    }
}
