using HotStuff.Client;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Keeps commands from signing grants that the chain would deny.</summary>
internal static class RetiredAuthority
{
    /// <summary>A key that no epoch has listed passes, because its grants are delivered before the epoch that adds it.</summary>
    /// <exception cref="ProblemException">A known epoch has replaced or removed the key.</exception>
    public static void Reject(Genesis genesis, ClientKey authority)
    {
        var epochs = EpochMemory.KnownTo(genesis);
        if (epochs.All.LastOrDefault(epoch => epoch.Limits.Authorities?.Contains(authority.PublicKey.Span) == true) is { } last
            && last.Epoch < epochs.Latest.Epoch)
        {
            throw new ProblemException($"the authority {authority} was retired in epoch {last.Epoch.Next.Number}, "
                + "so the chain denies its grants: name its successor's key file with --authority");
        }
    }
}
