using System.Net;
using Akka.Event;

namespace HotStuff.Cluster;

/// <summary>Logs the addresses on which a port listens.</summary>
internal static class PortLog
{
    /// <summary>Also warns if the host is a name with only loopback addresses, as a machine's own name is on Debian.</summary>
    public static void Write(ILoggingAdapter log, string callers, string hostKey, string host, IReadOnlyList<IPEndPoint> bound)
    {
        if (bound.Count == 0)
            return;
        log.Info("listening for {0} on {1}", callers, string.Join(", ", bound));
        if (!HostNames.IsLoopback(host) && bound.All(endPoint => IPAddress.IsLoopback(endPoint.Address)))
            log.Warning("{0} is a loopback address here, so {1} on other machines cannot connect: set {2}", host, callers, hostKey);
    }
}
