namespace HotStuff.Configuration;

/// <summary>A chain without authorities gives all rights to whoever reaches it, so it leaves loopback only on request.</summary>
internal static class OpenChain
{
    public const string OptionHelp = "Lets a chain without authorities leave this machine, so that everyone who reaches it has all rights";

    /// <summary>Checks new hosts for which <c>--open</c> was not given.</summary>
    /// <param name="current">The chain's present terms.</param>
    /// <param name="moves">The new addresses that those terms do not list yet.</param>
    /// <param name="hosts">The hosts after the change.</param>
    /// <exception cref="ConfigurationProblemException">The change takes an open chain off loopback.</exception>
    public static void RequireNoExposure(EpochTerms current, ReplicaMoves moves, IEnumerable<string> hosts)
    {
        var isLocal = HostsOf(current).Concat(moves.Hosts).All(HostNames.IsLoopback);
        if (current.Limits.Authorities is null && isLocal && hosts.FirstOrDefault(host => !HostNames.IsLoopback(host)) is { } remote)
        {
            throw new ConfigurationProblemException(
                $"this chain has no authorities, so everyone who reaches {remote} would have all rights: "
                + "add --open to allow that, or found a new chain with --authorities");
        }
    }

    public static IEnumerable<string> HostsOf(EpochTerms terms) => terms.Nodes.Select(node => node.Address.Host);
}
