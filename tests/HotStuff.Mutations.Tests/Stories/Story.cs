using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Mutations.Tests;

/// <summary>How many steps of each kind a story may still take. A mishap is a wrong clock, a lost machine, an old disk or a withdrawal.</summary>
internal readonly record struct Bounds(int Writes, int Revocations, int Changes, int Restores, int Drafts, int Mishaps);

/// <summary>An honest member.</summary>
/// <param name="Disk">What its replica has.</param>
/// <param name="Memory">Where its replica last ran, as its remembered epochs show.</param>
/// <param name="RestoredAt">The floor of a replica that waits for a salvage.</param>
/// <param name="HasVoted">Whether the replica has voted in its epoch.</param>
internal readonly record struct Member(Moment Disk, Moment Memory, View? RestoredAt = null, bool HasVoted = true)
{
    public bool RunsAt(Moment head) => RestoredAt is null && Disk == head;
}

/// <summary>A salvage that a quorum has approved while the chain was at <paramref name="ApprovedAt"/>. The hostile member keeps it.</summary>
internal sealed record SalvageFile(Moment From, NextEpoch Draft, Moment ApprovedAt);

/// <summary>
/// The state of three honest members. The hostile one needs none: it keeps every disk and file, signs everything, and claims anything.
/// Backups need none either, because any member may have taken one at any moment.
/// </summary>
internal sealed record Story(Member[] Members, Moment Head, Bounds Left)
{
    /// <summary>Where the chain was when a salvage began.</summary>
    public Moment[] FormerHeads { get; init; } = [];

    public SalvageFile[] Files { get; init; } = [];

    public (Story Before, string Step)? Cause { get; init; }

    public IEnumerable<Moment> Past => FormerHeads.Append(Head).SelectMany(head => head.Path).Distinct();

    /// <summary>Equal for states that differ only in the order of the members.</summary>
    public string Key => string.Join(
        ' ',
        Members.Select(one => $"{one.Disk.Id},{one.Memory.Id},{one.RestoredAt?.Number},{one.HasVoted}").Order(StringComparer.Ordinal)
            .Concat(FormerHeads.Append(Head).Select(head => $"{head.Id}"))
            .Concat(Files.Select(file => $"{file.Draft.Digest},{file.ApprovedAt.Id}"))
            .Append($"{Left.Writes},{Left.Revocations},{Left.Changes},{Left.Restores},{Left.Drafts},{Left.Mishaps}"));

    public Story After(string step, int[] who, Func<Member, Member> change) => this with
    {
        Cause = (this, $"{step} [{string.Join(',', who)}]"),
        Members = [.. Members.Select((member, i) => who.Contains(i) ? change(member) : member)],
    };

    public override string ToString() => Cause is var (before, step) ? $"{before}\n  {step}" : "";
}
