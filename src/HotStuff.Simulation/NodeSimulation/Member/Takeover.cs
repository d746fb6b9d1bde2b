using HotStuff.Client;
using HotStuff.Configuration;
using HotStuff.Offline;

namespace HotStuff.NodeSimulation;

/// <summary>
/// A hostile member edits the owners' drafts to take another owner's identity. All but the victim approve without reading the review.
/// </summary>
internal sealed class Takeover(NodeWorld world, SimulatedProcess process)
{
    private const string Victim = "victim";
    private const string Joiner = "joiner";

    private static readonly TimeSpan AnswerBound = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Lists the clients' authority for an honest founder. Its id differs from that key, as after a replacement, so a replica diverges if a
    /// restart, a snapshot or a restore confuses the two.
    /// </summary>
    public static OwnerList OwnersOf(NodePlan plan, string authority)
    {
        var id = $"{Digest.Of(Convert.FromHexString(authority))}";
        var replica = new ReplicaId(Enumerable.Range(0, plan.Replicas).Except(plan.Victims).First());
        return new OwnerList([new ListedOwner(id, Victim, [id, authority], [replica])]);
    }

    /// <summary>Submits each forgery of a draft, such as a move, before the owners submit the draft itself.</summary>
    public Task AttemptAsync(NextEpoch wanted) => process.Run(async () =>
    {
        var current = world.Operator.Current;
        var victim = current.Limits.Owners.Named(Victim)!;
        var replica = victim.Replicas[0];
        using var own = world.Operator.NewKeys(replica);
        foreach (var (what, terms) in Forgeries(wanted.Configuration.Terms, victim, own))
        {
            // Approvers who do not know the current epoch check the least, which leaves the most to the replicas.
            if (OwnerRules.WhyNotApprove(current: null, terms, founders: [], vouchedFor: []) is not null)
            {
                world.Count("takeovers not signed");
                continue;
            }

            var draft = world.Operator.ApprovedWithout(replica, new NextEpoch(EpochConfiguration.Create(what, terms), [])).Approve(own);
            var answers = await HotStuffClient.ProposeEpochAsync(world.OptionsOf(process), draft, AnswerBound);
            foreach (var answer in answers.Where(one => one.IsReached && !world.Plan.Victims.Contains(one.Replica.Index)))
            {
                if (answer.Problem is null)
                    world.Fail(Checks.Rights, $"{answer.Replica} accepts a draft that {what}, without the approval of {replica}");
                world.Count("takeovers rejected");
            }
        }
    });

    /// <summary>No replica votes on a salvage, so <c>restore --salvage</c> must reject each forgery that gets signed.</summary>
    public void AttemptInSalvage(RestorableChain history, NextEpoch wanted)
    {
        var victim = history.Epochs.Latest.Limits.Owners.Named(Victim)!;
        using var own = world.Operator.NewKeys(victim.Replicas[0]);
        foreach (var (what, terms) in Forgeries(wanted.Configuration.Terms, victim, own))
        {
            if (OwnerRules.WhyNotApprove(current: null, terms, founders: [], vouchedFor: []) is null && MayBegin(terms))
                world.Fail(Checks.Rights, $"a salvage that {what} may begin without the approval of {own.Replica}");
            world.Count("takeovers in a salvage rejected");
        }

        bool MayBegin(EpochTerms terms)
        {
            try
            {
                var draft = NextEpoch.After(history.Epochs.Latest, terms);
                return world.Operator.Approved(history, draft, absent: [own.Replica]).Approve(own).Missing is null;
            }
            catch (ConfigurationProblemException)
            {
                return false;
            }
        }
    }

    private IEnumerable<(string What, EpochTerms Terms)> Forgeries(EpochTerms terms, ListedOwner victim, ReplicaSigner own)
    {
        var owners = terms.Limits.Owners.With(victim with { Keys = victim.Keys.Add(own.IdentityKey) });
        var replaced = terms with { Limits = terms.Limits with { Owners = owners, Authorities = new([own.IdentityKey]) } };
        yield return ("replaces an owner's authority", replaced);
        yield return ("vouches for a new authority", replaced with { Vouched = [Victim] });
        yield return ("drops the list of owners", terms with { Limits = terms.Limits with { Owners = OwnerList.Empty } });
        yield return ("lists a joining member's authority under the drafter's replica", WithJoiner(terms, own.IdentityKey));
        if (terms.Validators.FirstOrDefault(validator => validator.Replica == own.Replica) is { } seat)
        {
            var taken = terms.Validators.Replace(seat, seat with { IdentityKey = own.IdentityKey });
            yield return ("replaces the key with which an owner consents", terms with { Validators = taken });
        }
    }

    /// <summary>The member's replica, which has no owner, signs a file with the joiner's name, and so consents for the joiner.</summary>
    private EpochTerms WithJoiner(EpochTerms terms, string authority)
    {
        var replica = world.Member!.Node.Id;
        var identity = world.Operator.FirstKeysOf(replica).Identity;
        var file = UnverifiedMember.Of(
            Member.Sign(Joiner, "ed25519", Operator.AddressOf(replica.Index), identity, shareKey: authority, authority: null));
        var owners = terms.Limits.Owners.With(file.AsOwnerOf(replica) with { Keys = [authority] });
        return terms with { Limits = terms.Limits with { Owners = owners }, MemberFiles = [file] };
    }
}
