using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Checks that validators have their new keys before an epoch begins, because a validator without them stops.</summary>
internal static class NewKeysCheck
{
    /// <summary>Lists, in one line, the validators that lack their new keys; null if none reports missing keys.</summary>
    public static async Task<string?> AskAsync(
        IEpochReplicas replicas, EpochConfiguration current, NextEpoch next, CancellationToken cancellation)
    {
        var renewed = current.Validators
            .Where(old => next.Configuration.Find(old.Replica) is { } now && ReplicaPublicKeys.Of(now) != ReplicaPublicKeys.Of(old))
            .Select(old => old.Replica)
            .ToList();
        // With a single validator, an invitation could already begin the epoch. That validator checks the proposal itself.
        if (renewed.Count == 0 || current.Committee.Quorum == 1)
            return null;
        var answers = await replicas.ProposeAsync(next.ToInvitation(current), cancellation);
        var lacking = answers
            .Where(answer => renewed.Contains(answer.Replica) && answer.Obstacles.HasFlag(Obstacles.NewKeys))
            .Select(answer => answer.Replica)
            .ToList();
        if (lacking.Count == 0)
            return null;
        var committee = next.Configuration.Committee;
        var away = answers.Where(answer => !answer.IsReached).Select(answer => answer.Replica);
        var left = committee.Validators.Except([.. lacking, .. away]).Count();
        return Objection.OfNewKeys(lacking[0]).Text + string.Concat(lacking.Skip(1).Select(other => $"; nor can {other}"))
            + "; such a replica would stop, "
            + (left >= committee.Quorum
                ? "so the epoch starts only with hotstuff epoch submit --force"
                : $"and so would the chain: {left} replicas would run, and {committee.Quorum} are needed");
    }
}
