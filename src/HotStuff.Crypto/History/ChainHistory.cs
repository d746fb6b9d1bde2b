using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// Decides whether something certified belongs to this chain's history (docs/internals/recovery-and-epochs.md, "One history"). Pure and
/// thread-safe.
/// </summary>
/// <remarks>
/// Signatures alone decide only in the latest known epoch. In an epoch that has ended, a salvage may have abandoned certified blocks, and
/// retired keys can sign anything. BannedSymbols.txt keeps readers from verifying an epoch's certificates without this type.
/// </remarks>
/// <param name="latest">The latest known epoch.</param>
/// <param name="verifierOf">Verifies an epoch's signatures; returns null for an unknown epoch.</param>
/// <param name="chain">How the epochs ended; null for a host that does not follow epochs.</param>
internal sealed class ChainHistory(Epoch latest, Func<Epoch, MessageVerifier?> verifierOf, EpochChain? chain = null)
{
    public Epoch LatestEpoch => latest;

    /// <summary>The only verifier that readers get, because its epoch is not known to have ended.</summary>
    public MessageVerifier Latest => verifierOf(latest)!;

    public bool Knows(Epoch epoch) => verifierOf(epoch) is not null;

    /// <summary>Null unless the epoch is known to have ended.</summary>
    public EndStatement? EndOf(Epoch epoch) => chain?.HandoverOf(epoch)?.End.Statement;

    /// <summary>Whether the end of its epoch rules a block out. A lower block may be abandoned too, which only hashes show.</summary>
    public bool Excludes(Epoch epoch, Height height, BlockId? block) =>
        EndOf(epoch) is { } end && height >= end.Height && (height > end.Height || block != end.Closing);

    /// <summary>Whether retired keys and f current validators together could sign a certificate of this epoch.</summary>
    public bool HasRetiredKeys(Epoch epoch) => EndOf(epoch) is not null && chain!.Find(epoch) is { } ended
        && ended.Validators.Count(old => chain.Latest.Find(old.Replica)?.ShareKey != old.ShareKey) + chain.Latest.Committee.MaxFaulty
            >= ended.Committee.Quorum;

    /// <summary>
    /// Whether f+1 of these replicas are validators of the latest epoch, or of the one before. Validators that have just left may hold
    /// the only copies of the state.
    /// </summary>
    public bool HasHonestMember(IReadOnlyCollection<ReplicaId> replicas) =>
        new[] { chain?.Latest, chain?.Find(new Epoch(latest.Number - 1)) }
            .Any(epoch => epoch is not null && replicas.Count(epoch.Committee.Contains) >= epoch.Committee.OneHonest);

#pragma warning disable RS0030 // This is the type that the ban refers to.
    /// <summary>Null unless a checkpoint is signed and not ruled out. Only a <see cref="CheckpointClaim"/> confirms it.</summary>
    public Verified<CheckpointCertificate>? Candidate(Unverified<CheckpointCertificate> offered) =>
        offered.Value.Statement is var (epoch, height, block, _) && !Excludes(epoch, height, block)
            ? verifierOf(epoch)?.Verify(offered).Value
            : null;

    /// <summary>Returns blocks that are worth storing until hashes connect them to the history; null if they are invalid.</summary>
    public ImmutableArray<Block>? Candidates(Height first, IReadOnlyList<Block> oldestFirst, Unverified<QuorumCertificate> certificate) =>
        verifierOf(certificate.Value.Statement.Epoch)?.VerifyRange(first, oldestFirst, certificate) is [.., { Value: var last }]
        && !Excludes(last.Epoch, last.Height, last.Id)
            ? [.. oldestFirst]
            : null;
#pragma warning restore RS0030

    /// <summary>Checks only the signatures. A reader that follows a branch judges its last block with <see cref="WhyNotHead"/>.</summary>
    public bool IsSigned(QuorumCertificate certificate) => certificate.Statement.Phase != Phase.Status
        && verifierOf(certificate.Statement.Epoch)?.Verify(new Unverified<QuorumCertificate>(certificate)).Value is not null;

    /// <summary>Evidence is about keys, so it holds in any history.</summary>
    public bool Proves(Epoch epoch, Evidence evidence) => verifierOf(epoch)?.Proves(evidence) == true;

    /// <summary>Why a certified block, whose descendants the reader lacks, is not known to be in the history; null if it is.</summary>
    public string? WhyNotHead(Epoch epoch, Height height, BlockId block) =>
        block == EndOf(epoch)?.Closing || block == chain?.Find(epoch.Next)?.Salvage?.From.Block
            ? null
            : WhyNotAt(epoch, height, HasRetiredKeys(epoch));

    /// <summary>The same for a result or a value that validators have signed with their identity keys.</summary>
    public string? WhyNotAttested(Epoch epoch, Height height, IEnumerable<ReplicaId> signers) => chain?.Find(epoch) is { } signed
        ? WhyNotAt(
            epoch,
            height,
            hasRetiredKeys: signers.Count(signer => chain.Latest.Find(signer)?.IdentityKey == signed.Find(signer)?.IdentityKey)
                < chain.Latest.Committee.OneHonest)
        : $"epoch {epoch.Number} is unknown";

    /// <summary>The same for a result that a quorum has signed, each with the view from which its block has no certified fork.</summary>
    public string? WhyNotKept(Epoch epoch, Height height, IEnumerable<View> settled)
    {
        if (EndOf(epoch) is not { } end)
            return null;
        if (chain!.Find(epoch.Next)!.Salvage is not { From.View: var last })
            return WhyNotAt(epoch, height, hasRetiredKeys: false);
        if (height >= end.Height)
            return $"a restore has lost height {height.Number}: it has kept epoch {epoch.Number} up to height {end.Height.Number - 1}";
        // The last kept block may not have been committed, so its branch can have another block at this height.
        return height <= EndOf(new Epoch(epoch.Number - 1))?.Height
            || settled.Count(view => view <= last) >= chain.Find(epoch)!.Committee.MinWitnesses
                ? null
                : $"a restore may have lost height {height.Number}: it has continued from view {last.Number}, before that block was final";
    }

    // Without hashes, only this argument is left: an honest current validator signed, and its epoch has abandoned nothing.
    private string? WhyNotAt(Epoch epoch, Height height, bool hasRetiredKeys) =>
        EndOf(epoch) is not { } end ? null
        : height > end.Height
            ? $"height {height.Number} of epoch {epoch.Number} is not in this chain's history, where that epoch ends at {end.Height.Number}"
        : chain!.Find(epoch.Next)!.Salvage is not null
            ? $"epoch {epoch.Number} ended with a salvage or restore, which may have abandoned height {height.Number}"
        : hasRetiredKeys ? $"the keys of epoch {epoch.Number} are retired, so their signatures do not prove height {height.Number}"
        : null;
}
