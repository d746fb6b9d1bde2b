using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Temporary exclusion of a failed leader, stated in block headers.</summary>
/// <param name="Replica">Excluded replica.</param>
/// <param name="Until">Last excluded view. Views opened by a TC are exempt.</param>
/// <param name="Failures">Failures since its last block, 1 to <see cref="Reputation.MaxFailures"/>.</param>
internal readonly record struct Suspension(ReplicaId Replica, View Until, byte Failures);

/// <summary>
/// Round robin without recently failed leaders. Follows Carousel (Cohen et al., arXiv 2110.00960), but needs no signer list, which
/// threshold signatures hide.
/// </summary>
/// <remarks>
/// <para>
/// Each block states the exclusions, which voters recompute from parent and view. Replicas with the same chain thus agree on leaders.
/// Skipping a view excludes its leader. Repeated exclusions grow, so a crashed replica costs ever fewer timeouts. Extending a replica's
/// block clears its failures.
/// </para>
/// <para>
/// Only the f longest exclusions apply, so a Byzantine leader cannot exclude all honest ones. Views opened by a TC use plain round robin,
/// because highest blocks may then differ. This preserves liveness.
/// </para>
/// </remarks>
internal sealed class Reputation(Committee committee) : ILeaderElection
{
    /// <summary>First exclusion length, in views per committee member.</summary>
    public const int BaseViews = 32;

    /// <summary>Growth factor of repeated exclusions.</summary>
    public const int Growth = 4;

    /// <summary>Maximum failure count.</summary>
    public const int MaxFailures = 5;

    public string Name => "reputation";

    public ReplicaId LeaderAfter(Block tip)
    {
        var view = tip.View.Next;
        if (tip.Suspensions.IsEmpty)
            return LeaderAfterTimeout(view);
        var leading = committee.Members.ToList();
        foreach (var suspension in tip.Suspensions)
        {
            if (suspension.Until >= view)
                leading.Remove(suspension.Replica);
        }

        return leading[(int)(view.Number % leading.Count)];
    }

    public ReplicaId LeaderAfterTimeout(View view) => committee.MemberAt((int)(view.Number % committee.Size));

    public ImmutableArray<Suspension> SuspensionsAfter(Block parent, View view)
    {
        var skipped = Math.Min(view.Number - parent.View.Number - 1, committee.Size);
        if (skipped == 0 && parent.Suspensions.IsEmpty)
            return [];

        var suspended = parent.Suspensions.Where(suspension => suspension.Replica != parent.Proposer)
            .ToDictionary(suspension => suspension.Replica);
        for (var i = 1; i <= skipped; i++)
        {
            var missed = parent.View.Plus(i);
            var leader = i == 1 ? LeaderAfter(parent) : LeaderAfterTimeout(missed);
            var failures = (byte)Math.Min(suspended.GetValueOrDefault(leader).Failures + 1, MaxFailures);
            var views = Enumerable.Range(1, failures - 1).Aggregate((long)BaseViews * committee.Size, (views, _) => views * Growth);
            suspended[leader] = new Suspension(leader, view.Plus(views), failures);
        }

        return
        [
            .. suspended.Values.OrderByDescending(suspension => suspension.Until).ThenBy(suspension => suspension.Replica)
                .Take(committee.MaxFaulty).OrderBy(suspension => suspension.Replica),
        ];
    }
}
