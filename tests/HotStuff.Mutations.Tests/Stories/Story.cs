using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Mutations.Tests;

/// <summary>How many steps of each kind a story may still take. A mishap is the loss of a quorum's machines, or one old or empty disk.</summary>
internal readonly record struct Bounds(int Writes, int Revocations, int Changes, int Restores, int Drafts, int Mishaps);

/// <summary>An honest member.</summary>
/// <param name="Disk">What its replica has. The first moment stands for an empty disk.</param>
/// <param name="Memory">Where its replica last ran, as its remembered epochs show.</param>
/// <param name="Nonce">Set while its restored directory waits for a salvage.</param>
/// <param name="Moved">The directory that it has moved away for the restore, and puts back if it cancels.</param>
internal readonly record struct Member(Moment Disk, Moment Memory, long? Nonce = null, Moment? Moved = null)
{
    public RestoreId? Id => Nonce is { } nonce ? RestoreId.Of(Disk.Epochs, Disk.Last, nonce) : null;

    public bool RunsAt(Moment head) => Nonce is null && Disk == head;

    public bool RunsIn(EpochChain epochs) => Nonce is null && Disk.Epochs == epochs;
}

/// <summary>A salvage that a quorum has approved while the chain was at <paramref name="ApprovedAt"/>. The hostile member keeps it.</summary>
internal sealed record SalvageFile(VerifiedSalvage Salvage, Moment Opening, Moment ApprovedAt);

/// <summary>
/// The state of three honest members. The hostile one needs none: it keeps every disk and file, signs everything, and claims anything.
/// Backups need none either, because any member may have taken one at any moment.
/// </summary>
internal sealed record Story(Member[] Members, Moment Head, Bounds Left)
{
    public static int[] Honest { get; } = [0, 1, 2];

    /// <summary>Where the chain was when a salvage began.</summary>
    public Moment[] FormerHeads { get; init; } = [];

    public SalvageFile[] Files { get; init; } = [];

    public (Story Before, string Step)? Cause { get; init; }

    public IEnumerable<Moment> Past => FormerHeads.Append(Head).SelectMany(head => head.Path).Distinct();

    /// <summary>The first moments of the epochs that were approved, and have not begun.</summary>
    public IEnumerable<Moment> Unused => Files.Select(file => file.Opening).Where(opening => !HasBegun(opening));

    /// <summary>Leaves out what no later step reads.</summary>
    public string Key
    {
        get
        {
            var drafts = Left.Restores > 0 || Who(one => one.Nonce is not null).Length > 1 ? Left.Drafts : 0;
            var isMemoryRead = Left.Restores + drafts > 0;
            var members = Array.ConvertAll(Members, one => $"{one.Disk.Id},{(isMemoryRead ? one.Memory.Id : 0)},{one.Nonce},{one.Moved?.Id}");
            // Only an epoch of one or two validators tells the founder from member 1.
            if (Left is { Restores: 0, Mishaps: 0 } && Array.TrueForAll(Members, one => !one.Disk.IsOfFounder && one.Moved?.IsOfFounder != true))
                Array.Sort(members, 0, 2, StringComparer.Ordinal);
            return string.Join(
                ' ',
                members.Concat(FormerHeads.Append(Head).Select(head => $"{head.Id}"))
                    .Concat(Files.Select(file => $"{file.Opening.Id},{(HasBegun(file.Opening) ? 0 : file.ApprovedAt.Id)}").Order(StringComparer.Ordinal))
                    .Append($"{Left.Writes},{Left.Revocations},{Left.Changes},{Left.Restores},{drafts},{Left.Mishaps}"));
        }
    }

    public bool HasBegun(Moment moment) => Head.Includes(moment) || Array.Exists(FormerHeads, head => head.Includes(moment));

    public int[] Who(Func<Member, bool> matches) => Array.FindAll(Honest, i => matches(Members[i]));

    /// <summary>The replicas that send an end: the hostile one, and the running ones that have followed it.</summary>
    public List<ReplicaId> WitnessesOf(Moment opening, Cast cast) =>
    [
        .. cast.ReplicasOf(Cast.Hostile, opening.Epochs),
        .. Who(one => one.Nonce is null && one.Disk.Includes(opening)).SelectMany(i => cast.ReplicasOf(i, Members[i].Disk.Epochs)),
    ];

    public Story After(string step, int[] who, Func<Member, int, Member> change) => this with
    {
        Cause = (this, $"{step} [{string.Join(',', who)}]"),
        Members = [.. Members.Select((member, i) => who.Contains(i) ? change(member, i) : member)],
    };

    public override string ToString() => Cause is var (before, step) ? $"{before}\n  {step}" : "";
}
