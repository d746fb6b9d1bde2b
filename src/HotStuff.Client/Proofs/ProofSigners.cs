using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client;

/// <summary>Checks that f+1 replicas signed a proof, so that one is honest.</summary>
internal static class ProofSigners
{
    /// <summary>Returns a one-line problem, or empty. <paramref name="signed"/> names the signed fields for that message.</summary>
    public static string Problem(
        EpochConfiguration epoch, IReadOnlyList<(ReplicaId Replica, byte[] Statement, Signature Signature)> signatures, string signed)
    {
        var seen = new HashSet<ReplicaId>();
        foreach (var (replica, statement, signature) in signatures)
        {
            if (epoch.Find(replica) is null)
                return $"{replica} is no validator of epoch {epoch.Epoch.Number}";
            if (!seen.Add(replica))
                return $"{replica} is there twice; allowed is one signature of each replica";
            if (!epoch.Identities.Verify(replica, statement, signature))
                return $"{replica} did not sign this: {signed} is another one than it signed, or the signature is damaged";
        }

        return seen.Count >= epoch.Committee.OneHonest
            ? ""
            : $"{seen.Count} replicas signed; {epoch.Committee.OneHonest} are needed, so that one of them is honest";
    }
}
