using System.Collections.Immutable;

namespace HotStuff.Consensus;

/// <summary>Temporary exclusion of a failed leader, stated in block headers.</summary>
/// <param name="Replica">Excluded replica.</param>
/// <param name="Until">Last excluded view. Views opened by a TC are exempt.</param>
/// <param name="Failures">Failures since its last block, 1 to <see cref="Reputation.MaxFailures"/>.</param>
internal readonly record struct Exclusion(ReplicaId Replica, View Until, byte Failures);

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
    /// <summary>First exclusion length, in views per validator.</summary>
    public const int BaseViews = 32;

    /// <summary>Growth factor of repeated exclusions.</summary>
    public const int Growth = 4;

    /// <summary>Maximum failure count.</summary>
    public const int MaxFailures = 5;

    public string Name => "reputation";

    public ReplicaId LeaderAfter(Block tip)
    {
        var view = tip.View.Next;
        if (tip.Exclusions.IsEmpty)
            return LeaderAfterTimeout(view);
        var leading = committee.Validators.ToList();
        foreach (var exclusion in tip.Exclusions)
        {
            if (exclusion.Until >= view)
                leading.Remove(exclusion.Replica);
        }

        return leading[(int)(view.Number % leading.Count)];
    }

    public ReplicaId LeaderAfterTimeout(View view) => committee.ValidatorAt((int)(view.Number % committee.Size));

    public ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view)
    {
        var skipped = Math.Min(view.Number - parent.View.Number - 1, committee.Size);
        if (skipped == 0 && parent.Exclusions.IsEmpty)
            return [];

        var excluded = parent.Exclusions.Where(exclusion => exclusion.Replica != parent.Proposer)
            .ToDictionary(exclusion => exclusion.Replica);
        for (var i = 1; i <= skipped; i++)
        {
            var missed = parent.View.Plus(i);
            var leader = i == 1 ? LeaderAfter(parent) : LeaderAfterTimeout(missed);
            var failures = (byte)Math.Min(excluded.GetValueOrDefault(leader).Failures + 1, MaxFailures);
            var views = Enumerable.Range(1, failures - 1).Aggregate((long)BaseViews * committee.Size, (views, _) => views * Growth);
            excluded[leader] = new Exclusion(leader, view.Plus(views), failures);
        }

        return
        [
            .. excluded.Values.OrderByDescending(exclusion => exclusion.Until).ThenBy(exclusion => exclusion.Replica)
                .Take(committee.MaxFaulty).OrderBy(exclusion => exclusion.Replica),
        ];
    }
}
