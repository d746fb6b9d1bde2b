using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Validates epoch transitions.</summary>
/// <remarks>Only proposed changes are checked. An epoch that has begun is proven by its certificate, so new rules spare it.</remarks>
internal static class EpochRules
{
    public const int MaxReplica = 1_000_000;

    // The replica numbers that one epoch may use up.
    private const int MaxNewNumbers = 1_000;

    // Upper bound of what higher limits, the epoch's number, and the names of its protocol and leader election add to a change.
    private const int VariableBytes = 128;

    // Upper bound of an encoded salvage and the id of its history, without the signatures of its certificate.
    private const int SalvageBytes = 226;

    // A signature and a restore.
    private const int SalvageBytesPerValidator = Ed25519PublicKeys.SignatureSize + sizeof(long);

    /// <summary>Why no running replica handles a salvage.</summary>
    public const string SalvageIsOffline =
        "it is a salvage, which no running replica takes: approve it with hotstuff epoch approve --restored, and give the approved file "
        + "to hotstuff restore --salvage";

    /// <summary>Explains why a transition is invalid; null if valid.</summary>
    public static string? WhyNot(EpochConfiguration current, EpochConfiguration next)
    {
        if (next.ChainId != current.ChainId || next.Chain != current.Chain)
            return $"it is for the chain {next.Chain} ({next.ChainId}), and this one is {current.Chain} ({current.ChainId})";
        if (next.Epoch != current.Epoch.Next)
            return $"it is for epoch {next.Epoch.Number}, and epoch {current.Epoch.Next.Number} comes next";
        if (next.Limits.SignedCommands != current.Limits.SignedCommands)
            return "whether clients sign their commands cannot be changed: their identifiers and the chain's blocks depend on it";
        if (next.Limits.BatchDigests != current.Limits.BatchDigests)
            return "the version of the chain's blocks cannot be changed: replicas read the blocks of all epochs with it";
        if (next.Limits.TypedFormat < current.Limits.TypedFormat)
            return $"the typed format is {current.Limits.TypedFormat} and cannot go back to {next.Limits.TypedFormat}";
        if (current.Limits.StateMachine is { } machine && next.Limits.StateMachine != machine)
            return $"the chain's state machine is '{machine}', and its name cannot change";
        if (next.Limits.Authorities is null != current.Limits.Authorities is null)
            return "whether clients need a grant cannot be changed, only the list of authorities";
        if (next.Salvage is { } salvage && salvage != Salvage.Of(salvage.From, salvage.Restores))
            return "its salvage is not one that hotstuff epoch salvage writes: draft it again";
        if ((WhyFinal(current, next) ?? WhyOtherHistory(current, next.Terms)) is { } problem)
            return problem;
        if (next.StateMachineVersion < current.StateMachineVersion)
            return $"the version of the state machine is {current.StateMachineVersion} and cannot go back to {next.StateMachineVersion}";
        if (next.Terms.Nodes.FirstOrDefault(
            node => current.FindNode(node.Replica) is null && node.Replica.Index < current.NextReplica) is { } old)
            return $"the number of {old.Replica} was already used by another replica; the next free one is {current.NextReplica}";
        // These two rules let replicas that are in different epochs agree on who is an observer, and on its key.
        if (next.Observers.FirstOrDefault(observer => current.Find(observer.Replica) is not null) is { } demoted)
            return $"the validator {demoted.Replica} cannot become an observer; remove it, and add an observer with a new number";
        if (current.Observers.FirstOrDefault(
            observer => next.FindNode(observer.Replica) is { } later && later.IdentityKey != observer.IdentityKey) is { } rekeyed)
            return $"the identity key of the observer {rekeyed.Replica} cannot change; remove it, and add an observer with a new number";
        if (next.Commitments.FirstOrDefault() is { } key && key == current.Commitments.FirstOrDefault()
            && !next.Committee.Validators.SequenceEqual(current.Committee.Validators))
        {
            return "the members changed but the group key did not: a removed replica could still sign with its old share";
        }

        var expected = Math.Max(current.NextReplica, next.Terms.Nodes.Max(node => node.Replica.Index) + 1);
        return next.NextReplica == expected
            ? OwnerRules.WhyNot(current.Terms, next.Terms)
            : $"nextReplica is {next.NextReplica}, and must be {expected}";
    }

    /// <exception cref="ConfigurationProblemException">The chain names another state machine.</exception>
    public static void RequireMachine(ProtocolLimits limits, string actual)
    {
        if (limits.StateMachine is { } named && !MachineNames.Fits(named, actual))
        {
            throw new ConfigurationProblemException(
                $"the chain's state machine is '{named}', not '{actual}': {MachineNames.Advice(named, actual)}");
        }
    }

    /// <summary>Explains why an epoch change does not fit in a block; null if it fits.</summary>
    public static string? NoRoom(long bytes, ProtocolLimits limits)
    {
        var longest = Math.Max(1, limits.MaxCommandBytes);
        var (full, rest) = ((int)(bytes / longest), (int)(bytes % longest));
        var (commands, lengths) = rest == 0 ? (full, 0) : (full + 1, Varint.SizeOf(rest));
        lengths += full * Varint.SizeOf(longest);
        var size = CommandBatch.HeaderSize + lengths + bytes;
        if (limits.MaxCommandBytes > 0 && commands <= limits.MaxBlockCommands && size <= limits.MaxBlockBytes)
            return null;
        return $"an epoch change has {bytes} bytes and must fit in a block, "
            + $"which has at most {limits.MaxBlockBytes} bytes and {limits.MaxBlockCommands} commands of {limits.MaxCommandBytes} bytes";
    }

    /// <summary>A change carries its salvage once as bytes, and once in hexadecimal.</summary>
    public static bool TakesRoomOfSalvage(EpochTerms current, EpochTerms next) =>
        NoRoomLater(current, next, 3L * (SalvageBytes + (next.Validators.Length * SalvageBytesPerValidator))) is not null;

    /// <summary>The terms with the id of their history. A salvage begins a new one (proofs/Restores.dfy).</summary>
    /// <remarks>Members may approve a corrected draft for the same restores, so the id covers all terms.</remarks>
    public static EpochTerms InHistory(EpochConfiguration current, EpochTerms next)
    {
        var continued = With(current.Limits.HistoryId);
        return next.Salvage is null ? continued : With(Digest.Of([.. "hotstuff/history/2"u8, .. EpochFile.Canonical(continued)]));

        EpochTerms With(Digest id) => next with { Limits = next.Limits with { HistoryId = id } };
    }

    public static int HistoryAfter(ProtocolLimits current, Salvage? salvage) =>
        current.History + (salvage is not null && current.SignedCommands ? 1 : 0);

    private static string? WhyOtherHistory(EpochConfiguration before, EpochTerms terms)
    {
        var (current, next, salvage) = (before.Limits, terms.Limits, terms.Salvage);
        if (next.HistoryId != InHistory(before, terms).Limits.HistoryId)
            return "it belongs to another history of this chain, such as one that a restore gave up: draft it again";
        if (next.History != HistoryAfter(current, salvage))
            return $"history is {next.History} after {current.History}; only a salvage changes it, by adding 1";
        return !next.Revoked.All.IsEmpty && (salvage is null || next.Authorities is null)
            ? "only the salvage of a chain with authorities can revoke keys"
            : null;
    }

    /// <summary>Explains why a change would make later ones impossible; null if it would not.</summary>
    private static string? WhyFinal(EpochConfiguration current, EpochConfiguration next)
    {
        if (next.NextReplica - current.NextReplica is > MaxNewNumbers and var used)
            return $"it uses up {used} replica numbers, and {MaxNewNumbers} are allowed; the next free one is {current.NextReplica}";
        return NoRoomLater(current.Terms, next.Terms, extraBytes: 0) is { } tooSmall
            ? $"with these limits no later epoch could begin: {tooSmall}"
            : null;
    }

    /// <summary>Checks the room for raising the limits. A chain that lacks it already may make changes that need no more.</summary>
    private static string? NoRoomLater(EpochTerms current, EpochTerms next, long extraBytes)
    {
        return next.Limits != current.Limits || SizeOf(next) > SizeOf(current) ? NoRoom(SizeOf(next) + extraBytes, next.Limits) : null;

        static long SizeOf(EpochTerms terms) =>
            EpochFile.EncodedBytes(terms.Lasting() with { Epoch = new Epoch(1), Protocol = "", Leaders = "" }) + VariableBytes;
    }
}

/// <summary>
/// Accepts epoch changes that pass <see cref="NextEpoch.Problem"/> and need at most state machine version <paramref name="latestVersion"/>.
/// Outdated replicas thus withhold their votes, so no epoch starts that a quorum cannot run. The same holds for a change that names
/// another state machine than <paramref name="machine"/>. A change is stored permanently, so it must have no unsigned additions.
/// </summary>
internal sealed class ApprovedChanges(EpochConfiguration current, int latestVersion, string? machine = null) : IEpochChanges
{
    // Every replica forwards a pending change to all others until it commits. Checking its keys and approvals each time would take more
    // CPU time than a busy replica has, and so keep the change from committing.
    private volatile byte[] _lastApproved = [];

    public bool IsApproved(CommandBatch change)
    {
        if (change.Encoded.Span.SequenceEqual(_lastApproved))
            return true;
        if (NextEpoch.TryRead(change) is not { Configuration.Salvage: null } next || next.Problem(current) is not null
            || !next.WithValidApprovals(current).ToChange(current.Limits).Encoded.Span.SequenceEqual(change.Encoded.Span)
            || next.Configuration.StateMachineVersion > latestVersion
            || (machine is not null && !MachineNames.Fits(next.Configuration.Limits.StateMachine, machine)))
        {
            return false;
        }

        _lastApproved = change.Encoded.ToArray();
        return true;
    }
}
