using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Explains the changes of an epoch that shift control, give up data, or cannot be undone.</summary>
internal static class EpochWarnings
{
    public static IEnumerable<string> Of(EpochTerms current, EpochTerms next, OwnerNames names) =>
    [
        .. OfLimits(current, next), .. OfAddresses(current, next, names), .. OfKeys(current, next, names), .. OfVotes(current, next, names),
        .. OfObservers(current.Observers, next, names),
        .. OfAuthorities(current.Limits.Authorities?.Keys ?? [], next.Limits.Authorities?.Keys ?? []), .. OfItself(next, names),
        .. OwnerWarnings.Of(current, next, names),
    ];

    /// <summary>The warnings for a reader who does not know the current epoch, to whom every observer may be new.</summary>
    public static IEnumerable<string> OfAllTerms(EpochTerms next, OwnerNames names) =>
        [.. OfObservers([], next, names), .. OfItself(next, names)];

    public static string Names(IEnumerable<Validator> nodes, OwnerNames names) => names.Labels(nodes.Select(node => node.Replica));

    /// <summary>Such as <c>observers r4, r5</c>.</summary>
    public static string Observers(IReadOnlyCollection<Validator> nodes, OwnerNames names) =>
        $"observer{(nodes.Count == 1 ? "" : "s")} {Names(nodes, names)}";

    private static IEnumerable<string> OfObservers(IReadOnlyCollection<Validator> before, EpochTerms next, OwnerNames names)
    {
        if (Missing(next.Observers, before) is [_, ..] added)
        {
            yield return $"whoever holds the keys of the {Observers(added, names)} can read the whole state and every command, "
                + "without a grant";
        }

        if (Missing(before, next.Nodes) is [_, ..] removed)
            yield return $"the {Observers(removed, names)} can no longer follow the chain";
    }

    private static IEnumerable<string> OfItself(EpochTerms next, OwnerNames names)
    {
        if (next.Nodes.Where(node => !Ascii.IsValid(node.Address.Host)).ToList() is [_, ..] foreign)
            yield return $"the host of {Names(foreign, names)} has characters beyond ASCII, shown as \\uXXXX, and may imitate another name";
        if (next.Salvage is { From: var from })
        {
            yield return $"this is a salvage: the chain continues from block {from.Block.Hash} of view {from.View.Number}, "
                + "and all later blocks are lost, even if clients received results for them";
        }

        if (!next.Limits.Revoked.All.IsEmpty)
            yield return "the revoked client keys lose their rights, which cannot be undone";
    }

    private static IEnumerable<string> OfLimits(EpochTerms current, EpochTerms next)
    {
        var (before, after) = (current.Limits, next.Limits);
        if (next.NextReplica - current.NextReplica - Missing(next.Nodes, current.Nodes).Count is > 0 and var skipped)
            yield return $"{skipped} replica numbers are skipped, and can never be used";
        if (next.StateMachineVersion > current.StateMachineVersion)
            yield return $"version {next.StateMachineVersion} of the state machine's rules takes effect, which cannot be undone";
        if (next.StateMachineVersion > current.StateMachineVersion && !after.Format.BeginsVersionsInSteps)
        {
            yield return "a typed service builds its new indexes in one block, which can exhaust its memory: "
                + $"{ProtocolLimits.LatestFormatOption} avoids that";
        }

        if (after.TypedFormat > before.TypedFormat)
            yield return $"typed format {after.TypedFormat} cannot be undone, and replicas and clients without it cannot follow the chain";
        if (after.MaxSessions < before.MaxSessions)
            yield return $"the replicas forget all but the {after.MaxSessions} most recently used client sessions";
        if (after.KeptResultBytes < before.KeptResultBytes)
            yield return "the replicas keep fewer results, so a client that retries a command may not learn its result";
        if (after.StorageQuota < (before.StorageQuota ?? long.MaxValue))
            yield return $"writes that take a member above {after.StorageQuota} stored bytes are refused";
        if (before.StorageQuota < (after.StorageQuota ?? long.MaxValue))
            yield return "each member may store more, so check that your replica has the memory and the disk space";
        if (after.ResponseQuota != before.ResponseQuota)
            yield return OfResponseQuota(before.ResponseQuota, after.ResponseQuota);
        if (after.HistoryQuota < (before.HistoryQuota ?? long.MaxValue))
            yield return $"a member's commands beyond {after.HistoryQuota} bytes per hour are denied";
        if (before.HistoryQuota < (after.HistoryQuota ?? long.MaxValue))
            yield return "each member may add more to the history, so check that your archive has the disk space";
        if (after.MaxCommandBytes < before.MaxCommandBytes)
            yield return $"commands above {after.MaxCommandBytes} bytes are rejected";
        if (EpochRules.TakesRoomOfSalvage(current, next))
            yield return "blocks may be too small for a salvage, and without one the chain cannot be restored from a backup";
        if (after.SnapshotBlocks < before.SnapshotBlocks || after.SnapshotBytes < before.SnapshotBytes)
            yield return "snapshots become more frequent, so the replicas delete old blocks sooner";
    }

    private static string OfResponseQuota(long? before, long? after) => (before, after) switch
    {
        (_, null) => "a typed service returns to its own limit of responses, and at a restart to memory unless hotstuff.state.store = disk",
        (null, _) => $"each member may store {after} bytes of responses: first restart a typed service with hotstuff.state.store = disk",
        _ when after < before => $"a member with {after} bytes of stored responses cannot send commands with request identifiers",
        _ => "each member may store more responses, so check that your replica has the disk space",
    };

    private static IEnumerable<string> OfAddresses(EpochTerms current, EpochTerms next, OwnerNames names)
    {
        if (Changed(current.Nodes, next.Nodes, (before, after) => before.Address != after.Address) is [_, ..] moved)
            yield return $"the address of {Names(moved, names)} changes; whoever controls the new address can cut the replica off";
    }

    private static IEnumerable<string> OfKeys(EpochTerms current, EpochTerms next, OwnerNames names)
    {
        if (next.Signatures != current.Signatures)
            yield return "the signature scheme changes, and the replicas' key files may not work with the new one";
        if (current.Commitments.FirstOrDefault() != next.Commitments.FirstOrDefault())
            yield return "the group key changes; unless a key ceremony generates it, the drafter can sign for a quorum alone";
        if (Rekeyed(current, next) is [_, ..] rekeyed)
            yield return $"the keys of {Names(rekeyed, names)} change; whoever holds the new keys takes over the vote, so ask the owner";
        if (current.Commitments.IsEmpty
            && Changed(current.Observers, next.Nodes, (before, after) => before.ShareKey != after.ShareKey) is [_, ..] observers)
        {
            yield return $"the share key of the {Observers(observers, names)} changes; "
                + "whoever holds the new key can vote after a promotion";
        }
    }

    private static IEnumerable<string> OfVotes(EpochTerms current, EpochTerms next, OwnerNames names)
    {
        var before = Committee.Of(current.Protocol, current.Validators.Length);
        var after = Committee.Of(next.Protocol, next.Validators.Length);
        if (Missing(current.Validators, next.Validators) is [_, ..] leaving)
            yield return $"the owner of {Names(leaving, names)} loses the vote, also on later epochs";
        var joining = Missing(next.Validators, current.Validators);
        if (joining.Count > 0)
            yield return $"whoever holds the keys of {Names(joining, names)} gains a vote, and can read the whole state";
        if (after.MaxFaulty < before.MaxFaulty)
            yield return $"the chain tolerates {after.MaxFaulty} faulty replicas instead of {before.MaxFaulty}";
        var fresh = joining.Count + Rekeyed(current, next).Count;
        if (fresh > after.MaxFaulty)
        {
            yield return $"new keys hold {fresh} of {after.Size} votes; one party that has them all can "
                + (fresh >= after.Quorum ? "control the chain alone" : "halt the chain, and endanger its safety");
        }
    }

    private static IEnumerable<string> OfAuthorities(IReadOnlyList<string> before, IReadOnlyList<string> after)
    {
        if (after.Except(before, StringComparer.Ordinal).Any())
            yield return "each added authority can grant any rights to any client";
        if (before.Except(after, StringComparer.Ordinal).Any())
        {
            yield return "the clients of each removed authority lose their rights";
            if (after.Count == 1)
                yield return $"{after[0]} becomes the only authority";
        }
    }

    // With a group key, every change of the members renews all shares, which the warning about that key covers.
    private static List<Validator> Rekeyed(EpochTerms current, EpochTerms next) => Changed(
        current.Validators,
        next.Validators,
        (before, after) => before.IdentityKey != after.IdentityKey || (current.Commitments.IsEmpty && before.ShareKey != after.ShareKey));

    private static List<Validator> Changed(
        IEnumerable<Validator> current, IEnumerable<Validator> next, Func<Validator, Validator, bool> differs) =>
        [.. next.Where(after => current.Any(before => before.Replica == after.Replica && differs(before, after)))];

    private static List<Validator> Missing(IEnumerable<Validator> from, IEnumerable<Validator> other) =>
        [.. from.ExceptBy(other.Select(node => node.Replica), node => node.Replica)];
}
