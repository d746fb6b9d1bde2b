using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// A salvage that follows from the reader's genesis file. All members derive the same closing block from it, so a quorum's approvals are
/// an ordinary handover (docs/internals/recovery-and-epochs.md, "Salvage"). Immutable.
/// </summary>
internal sealed class VerifiedSalvage
{
    private readonly UnverifiedEnd _end;
    private readonly CommandBatch _change;
    private readonly EndStatement _statement;

    private VerifiedSalvage(EpochChain kept, NextEpoch next, UnverifiedEnd end)
    {
        var (current, from) = (kept.Latest, next.Configuration.Salvage!.From);
        Kept = kept;
        // The approvals sign this change, so it cannot contain them.
        _change = new NextEpoch(next.Configuration, []).ToChange(current.Limits);
        Closing = Block.Create(
            current.ChainId, current.Epoch, from.View.Next, end.Height.Next,
            current.Limits.TimedBlocks ? end.Time ?? DateTimeOffset.UnixEpoch : default(DateTimeOffset?),
            current.Validators[0].Replica, from, [_change], [], current.Limits.BatchDigests);
        _statement = EndStatement.Of(current.ChainId, Closing, _change);
        _end = end with { Shares = [.. end.Shares.Where(IsValid).DistinctBy(share => share.Signer).OrderBy(share => share.Signer)] };
        Next = new NextEpoch(next.Configuration, next.Approvals) { End = _end };
    }

    /// <summary>The epochs up to the one that it ends.</summary>
    public EpochChain Kept { get; }

    /// <summary>The content of its file.</summary>
    public NextEpoch Next { get; }

    public Block Closing { get; }

    public Salvage Decision => Next.Configuration.Salvage!;

    /// <summary>The approvals that it still needs; null if it may begin.</summary>
    public string? Missing => Next.Problem(Kept.Latest) ?? (Kept.Latest.Committee.Quorum is var quorum && _end.Shares.Length < quorum
        ? $"{_end.Shares.Length} of {quorum} required signatures of the end of epoch {Kept.Latest.Epoch.Number}"
        : null);

    /// <summary>Completes the draft of a salvage that continues from <paramref name="last"/>.</summary>
    /// <exception cref="ConfigurationProblemException">The draft is invalid.</exception>
    public static VerifiedSalvage Of(EpochChain kept, Block last, NextEpoch draft) =>
        Checked("the salvage", kept, draft, new UnverifiedEnd([.. kept.Since(Epoch.Genesis)], last.Height, last.Time, []));

    /// <exception cref="ConfigurationProblemException">The file is no valid salvage of this chain.</exception>
    public static VerifiedSalvage Of(string file, Genesis genesis, NextEpoch next)
    {
        if (next.End is not { } end)
            throw new ConfigurationProblemException($"{file}: it is not a draft of this version's hotstuff epoch salvage");
        var known = EpochChain.TrustedBy(genesis).Merge(end.Handovers, out var problem)
            ?? throw new ConfigurationProblemException($"{file}: its epochs do not follow from the genesis file: {problem}");
        var ended = new Epoch(next.Configuration.Epoch.Number - 1);
        if (known.Find(next.Configuration.Epoch) is { } listed && !next.Describes(listed))
        {
            throw new ConfigurationProblemException(
                $"{file}: the genesis file lists another epoch {listed.Epoch.Number}: to give it up, use the original genesis file");
        }

        return Checked(file, known.Find(ended) is null ? known : known.UpTo(ended), next, end);
    }

    /// <summary>Why a member must neither approve it for a restored data directory, nor begin it there; null if it may.</summary>
    public string? WhyNotFor(RestoreId own) =>
        !own.EndsAt(Kept, Decision.From.Block, _end.Height, _end.Time)
            ? $"it continues from a block at height {_end.Height.Number}, but your restore {own} has ended at another one: have it "
                + "drafted from the copies on which the members agree, or restore again from those"
        : !Decision.Restores.All.Contains(own.Nonce)
            ? $"it does not name your restore {own}: have it drafted again with that id. If the chain runs already, start your node "
                + "with an empty data directory"
        : null;

    /// <summary>Why it makes client keys valid again that a restore has seen revoked; null if nothing shows that.</summary>
    public string? WhyRevives(RestoreId restore) => Next.Configuration.Limits.Revoked.All.Length is var kept && kept < restore.Revocations
        ? $"it repeats {kept} of the {restore.Revocations} revocations that the restore {restore} has given up, so revoked client keys "
            + "would be valid again: draft it from the members' original copies. If those show no more, restore from them, or leave "
            + "out that member's id. Give --keep-old-keys only to undo a thief's changes"
        : null;

    /// <summary>Adds an approval. A key of the epoch that ends also signs that end.</summary>
    public VerifiedSalvage Approve(ReplicaSigner signer) => new(
        Kept,
        Next.Approve(signer),
        Kept.Latest.Find(signer.Replica)?.ShareKey == signer.ShareKey
            ? _end with { Shares = _end.Shares.Add(new(signer.Replica, signer.SignShare(Kept.Latest.Committee.Scope.End(_statement)))) }
            : _end);

    /// <summary>Only if nothing is <see cref="Missing"/>.</summary>
    public Handover ToHandover() => new(Kept.History.Latest.Combine(_statement, _end.Shares).Certificate!.Value, _change);

    private static VerifiedSalvage Checked(string file, EpochChain kept, NextEpoch next, UnverifiedEnd end)
    {
        var (current, salvage) = (kept.Latest, next.Configuration.Salvage!);
        var problem = EpochRules.WhyNot(current, next.Configuration)
            ?? EpochRules.NoRoom(EpochFile.EncodedBytes(next.Configuration.Terms) + salvage.Encode().Length, current.Limits)
            ?? (salvage.From.Statement.Epoch == current.Epoch && kept.History.IsSigned(salvage.From)
                ? null
                : $"its block has no valid certificate of epoch {current.Epoch.Number}");
        return problem is null ? new VerifiedSalvage(kept, next, end) : throw new ConfigurationProblemException($"{file}: {problem}");
    }

    private bool IsValid(SignatureShare share) => Kept.History.Latest.Proves(new EndShare(_statement, share));
}
