using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Finds the leader that f+1 replicas report, so faulty replicas cannot direct a command at a node of their choice.</summary>
internal static class CurrentLeader
{
    // Under load, the leader can change between the responses to one round of queries.
    private const int MaxRounds = 20;

    /// <exception cref="ProblemException">Too few replicas respond or agree.</exception>
    public static async Task<(Validator Validator, ChainId Chain)> FindAsync(Genesis genesis, CancellationToken cancellationToken)
    {
        for (var round = 0; round < MaxRounds; round++)
        {
            var options = new ClientOptions { Genesis = genesis, WaitsForSlowQuorum = true };
            var chain = await CurrentReplicas.AskAsync(options, cancellationToken);
            var reported = chain.Replicas.OfType<NodeStatus>().Select(status => status.Leader).ToList();
            if (Agreed(reported, chain.Configuration.Committee) is { } leader)
                return (chain.Located.First(validator => validator.Replica == leader), chain.Configuration.ChainId);
            if (reported.Count < chain.Configuration.Committee.Quorum)
                break;
        }

        throw new ProblemException("too few replicas report the same leader; select a node with --replica");
    }

    public static ReplicaId? Agreed(IEnumerable<ReplicaId> reported, Committee committee)
    {
        var (leader, reports) = reported.CountBy(replica => replica).OrderByDescending(count => count.Value).FirstOrDefault();
        return reports >= committee.OneHonest && committee.Validators.Contains(leader) ? leader : null;
    }
}
