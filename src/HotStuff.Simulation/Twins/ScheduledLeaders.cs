using System.Collections.Immutable;

namespace HotStuff.Simulation;

/// <summary>Takes leaders from a table starting at view 1, then round-robin.</summary>
internal sealed class ScheduledLeaders(Committee committee, ImmutableArray<ReplicaId> table) : ILeaderElection
{
    public string Name => "scheduled";

    public ReplicaId LeaderAfter(Block tip) => LeaderAfterTimeout(tip.View.Next);

    public ReplicaId LeaderAfterTimeout(View view) =>
        view.Number >= 1 && view.Number <= table.Length ? table[(int)view.Number - 1] : new ReplicaId((int)(view.Number % committee.Size));

    public ImmutableArray<Exclusion> ExclusionsAfter(Block parent, View view) => [];
}
