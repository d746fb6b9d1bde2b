using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Laboratory;

/// <summary>Polls and compares the replicas' status.</summary>
/// <param name="genesis">The chain.</param>
/// <param name="byzantine">A Byzantine replica, excluded from state comparisons.</param>
/// <param name="epochFile">Supplies the latest epoch's file; null if replicas are never replaced.</param>
internal sealed class ClusterObserver(Genesis genesis, ReplicaId? byzantine = null, Func<string?>? epochFile = null)
{
    /// <summary>
    /// How far apart the heights of an idle cluster may be. Only the next leader has the last QC, so it is one block ahead until it
    /// proposes.
    /// </summary>
    public const int IdleSpread = 1;

    private const int MaxAsked = 3;

    // The response timeout grows with the number of replicas, because they all share a few CPUs.
    private TimeSpan AnswerBound => TimeSpan.FromSeconds(2 + (genesis.Validators.Length / 8));

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>Whether other clients use the chain, so that it may never become idle.</summary>
    public bool HasOthers { get; init; }

    public Task<ChainStatus> AskChainAsync(bool includeDigest, CancellationToken cancellationToken) =>
        HotStuffClient.AskStatusAsync(Options, includeDigest, AnswerBound, cancellation: cancellationToken);

    public ClientOptions Options => new() { Genesis = genesis, EpochFile = epochFile?.Invoke() };

    public async Task<IReadOnlyList<NodeStatus>> AskReachableAsync(CancellationToken cancellationToken) =>
        [.. (await AskChainAsync(includeDigest: false, cancellationToken)).Replicas.OfType<NodeStatus>()];

    /// <summary>The leader of the latest view that any replica is in.</summary>
    public async Task<(ReplicaId Leader, View View)> LeaderAsync(CancellationToken cancellationToken)
    {
        // Ask several times, because an overloaded machine may stall for longer than one response timeout.
        for (var asked = 1; asked <= MaxAsked; asked++)
        {
            if ((await AskReachableAsync(cancellationToken)).MaxBy(status => (status.Epoch, status.View)) is { } latest)
                return (latest.Leader, latest.View);
        }

        throw new ProblemException("no replica answers");
    }

    /// <summary>Evidence against a replica, with verified signatures, and another replica that holds it; null if there is none.</summary>
    public async Task<(ReplicaId Witness, Evidence Evidence)?> FindEvidenceAsync(ReplicaId culprit, CancellationToken cancellationToken)
    {
        var chain = await HotStuffClient.AskStatusAsync(
            Options, includeDigest: false, AnswerBound, includeEvidence: true, cancellationToken);
        foreach (var witness in chain.Replicas.OfType<NodeStatus>().Where(status => status.Replica != culprit))
        {
            foreach (var evidence in witness.Evidence.Select(encoded => EvidenceCodec.TryDecode(genesis.ChainId, encoded)))
            {
                if (evidence is { Epoch: { } epoch } && evidence.Culprit == culprit && chain.Epochs!.History.Proves(epoch, evidence))
                    return (witness.Replica, evidence);
            }
        }

        return null;
    }

    /// <summary>
    /// Waits until the reachable replicas are idle, agree, and include <paramref name="members"/>. Returns their statuses with digests,
    /// even on timeout.
    /// </summary>
    public async Task<IReadOnlyList<NodeStatus?>> SettleAsync(
        TimeSpan bound, CancellationToken cancellationToken, IReadOnlyCollection<ReplicaId>? members = null)
    {
        var start = TimeProvider.System.GetTimestamp();
        var pauses = Backoff.ForPeers(genesis.Committee.Size - 1, Interval);
        for (var pause = pauses.First; ; pause = pauses.After(pause))
        {
            var answers = (await AskChainAsync(includeDigest: true, cancellationToken)).Replicas;
            if (IsSettled(answers, members ?? []) || TimeProvider.System.GetElapsedTime(start) > bound)
                return answers;
            await Task.Delay(pause, cancellationToken);
        }
    }

    /// <summary>The replicas that are ready and caught up; empty unless a quorum responds.</summary>
    public async Task<IReadOnlyList<ReplicaId>> UpToDateAsync(CancellationToken cancellationToken)
    {
        // The first poll fixes the target height. One block of lag is allowed: if the load ends, only the next leader commits the last
        // block.
        var before = await AskReachableAsync(cancellationToken);
        if (before.Count < genesis.Committee.Quorum)
            return [];
        var furthest = before.Max(status => status.Executed.Number);
        return
        [
            .. (await AskReachableAsync(cancellationToken))
                .Where(status => ClusterStart.IsUp(status) && status.Executed.Number + IdleSpread >= furthest)
                .Select(status => status.Replica),
        ];
    }

    /// <summary>Whether all responding honest replicas agree. With other clients, only equal heights are compared.</summary>
    public bool IsConsistent(IReadOnlyList<NodeStatus?> answers)
    {
        var reachable = Reachable(answers);
        return reachable.Length > 0
            && (HasOthers ? reachable.GroupBy(status => status.Executed).All(AreSame) : AreSame(reachable));
    }

    // A large state on disk has no digest, so checkpoints are compared instead: a replica has a certified checkpoint only if its state
    // matched a quorum's.
    private static bool AreSame(IEnumerable<NodeStatus> replicas) =>
        replicas.Select(replica => replica.StateDigest).Distinct().ToArray() switch
        {
            [not null] => true,
            [null] or [null, not null] or [not null, null] =>
                replicas.Select(replica => replica.Checkpoint).Distinct().ToArray() is [var checkpoint] && checkpoint > Height.Genesis
                && replicas.All(replica => replica.Executed >= checkpoint),
            _ => false,
        };

    public bool IsSettled(IReadOnlyList<NodeStatus?> answers, IReadOnlyCollection<ReplicaId> members)
    {
        var reachable = Reachable(answers);
        return AreSame(reachable)
            && members.All(id => answers.Any(answer => answer?.Replica == id))
            && (HasOthers || reachable.All(status => status.PendingCommands == 0))
            && reachable.Max(status => status.Executed.Number) - reachable.Min(status => status.Executed.Number) <= IdleSpread;
    }

    private NodeStatus[] Reachable(IReadOnlyList<NodeStatus?> answers) =>
        [.. answers.OfType<NodeStatus>().Where(status => status.Replica != byzantine)];
}
