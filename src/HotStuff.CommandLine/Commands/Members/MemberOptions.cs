using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The options of <c>epoch draft</c> that admit and remove owners, each with its replica and its authority.</summary>
internal sealed class MemberOptions
{
    private readonly Option<string[]> _add = NewOption.RepeatableText(
        "--add-member", "The member file of an owner to admit or promote, with its replica and its authority; can be repeated", "FILE");

    private readonly Option<string[]> _remove = NewOption.RepeatableText(
        "--remove-member", "The member file of an owner whose replica and authority are removed; can be repeated", "FILE");

    public IReadOnlyList<Option> All => [_add, _remove];

    public MemberDraft Read(ParseResult arguments) =>
        new([.. (arguments.GetValue(_add) ?? []).Select(Member.Load)], [.. (arguments.GetValue(_remove) ?? []).Select(Member.Load)]);
}

/// <summary>The owners that an epoch admits and removes.</summary>
internal sealed record MemberDraft(IReadOnlyList<Member> Joining, IReadOnlyList<Member> Leaving)
{
    /// <summary>Whether the joining owners get observers. One with an authority is a member without a vote.</summary>
    public bool JoinAsObservers { get; init; }

    private IReadOnlyList<Member> Voting => JoinAsObservers ? [] : Joining;

    /// <summary>Whether the replicas need new shares of a group key. Separate owners cannot let the drafter deal those.</summary>
    public bool NeedsCeremony(EpochConfiguration current) =>
        (Voting.Count > 0 || Leaving.Any(member => !Observes(member, current))) && SignatureSuites.Get(current.Signatures).HasCommitments;

    public ValidatorChanges AddTo(ValidatorChanges changes, EpochConfiguration current)
    {
        if (NeedsCeremony(current) && changes.Rotated is not null)
            throw ProblemException.Usage($"with {current.Signatures} signatures, --rotate cannot be combined with member files");
        var promoted = Voting.Where(member => Observes(member, current)).ToList();
        foreach (var member in Joining.Except(promoted))
        {
            if (member.Signatures != current.Signatures)
                throw ProblemException.Usage($"{member.Name} has keys for {member.Signatures}, and this chain uses {current.Signatures}");
            if (ReplicaOf(member, current) is { } replica)
                throw ProblemException.Usage($"{member.Name} is a member already, with {replica}");
            member.RequireReachableFrom(current.Validators);
        }

        var removed = HostNames.Split(changes.Removed ?? "").ToList();
        foreach (var member in Leaving)
        {
            if (Listed(member, current) is { } owner)
                removed.AddRange(owner.Replicas.Where(one => current.FindNode(one) is not null).Select(one => $"{one.Index}"));
            else if (ReplicaOf(member, current) is { } replica)
                removed.Add($"{replica.Index}");
            else if (changes.Removed is null)
                throw ProblemException.Usage($"no replica has the key of {member.Name}; if it has new keys, add --remove with its number");
        }

        var promotedNumbers = promoted.Select(member => $"{ReplicaOf(member, current)!.Value.Index}");
        return changes with
        {
            Removed = string.Join(',', removed.Distinct()),
            Promoted = string.Join(',', HostNames.Split(changes.Promoted ?? "").Union(promotedNumbers)),
            Admitted = [.. Joining.Except(promoted).Select(one => one.As(default))],
        };
    }

    public ProtocolLimits AddTo(ProtocolLimits limits, EpochConfiguration current)
    {
        if (limits.Authorities is not { } authorities)
        {
            return Voting.FirstOrDefault(member => member.Authority is not null) is { } member
                ? throw ProblemException.Usage($"this chain cannot have authorities; {member.Name} needs a file made without --authority")
                : limits;
        }

        // A leaving member could sign a new file with a decoy, so that its real authority stays.
        if (Leaving.Where(member => !Observes(member, current) && Listed(member, current) is null)
            .FirstOrDefault(member => member.Authority is { } key && !authorities.Keys.Contains(key)) is { } decoy)
            throw ProblemException.Usage($"the chain lacks the authority in the file of {decoy.Name}; use the file with which it joined");
        var keys = authorities.Keys.Except(Leaving.Select(member => AuthorityOf(member, current)))
            .Union(Joining.Select(member => Observes(member, current) ? AuthorityOf(member, current) : member.Authority))
            .OfType<string>();
        return limits with { Authorities = PublicKeys.ReadAuthorities("the next epoch's list of authorities", string.Join(',', keys)) };
    }

    public OwnerChanges AddTo(OwnerChanges changes) => changes with { Joining = [.. Joining.Select(UnverifiedMember.Of)] };

    /// <summary>Says which replicas the member files stand for, and what their owners do next.</summary>
    public IEnumerable<string> Describe(string file, EpochConfiguration current, EpochConfiguration next) =>
    [
        .. Leaving.Select(member => $"{Listed(member, current)?.Name ?? member.Name} leaves"
            + (current.Limits.Authorities?.Keys.Contains(AuthorityOf(member, current)!) == true ? " with its authority" : "")),
        .. Joining.Select(member => Observes(member, current)
            ? $"{member.Name} becomes a validator with {ReplicaOf(member, next)}"
            : $"{member.Name} joins with {(JoinAsObservers ? "the observer " : "")}{ReplicaOf(member, next)}, and runs: "
                + $"hotstuff member check {Shell.Word(Path.GetFileName(file))}"
                + (NeedsCeremony(current) && !JoinAsObservers ? " --exchange DIR" : "")),
    ];

    /// <summary>Finds an owner by the keys that signed any of its files. The name in a file proves nothing.</summary>
    private static ListedOwner? Listed(Member member, EpochConfiguration epoch) => ReplicaOf(member, epoch) is { } replica
        ? epoch.Limits.Owners.Of(replica)
        : epoch.Limits.Owners.Of(member.Authority ?? member.IdentityKey);

    private static string? AuthorityOf(Member member, EpochConfiguration epoch) => Listed(member, epoch)?.Authority ?? member.Authority;

    private static ReplicaId? ReplicaOf(Member member, EpochConfiguration epoch) =>
        epoch.Terms.Nodes.FirstOrDefault(node => node.IdentityKey == member.IdentityKey)?.Replica;

    private static bool Observes(Member member, EpochConfiguration epoch) =>
        epoch.Observers.Any(observer => observer.IdentityKey == member.IdentityKey);
}
