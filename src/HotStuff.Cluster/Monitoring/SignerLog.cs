using System.Collections.Concurrent;
using Akka.Event;
using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <summary>Logs the outages and rejections of the replica's signer process.</summary>
internal static class SignerLog
{
    public static void Attach(SignerLink signer, ILoggingAdapter log)
    {
        var logged = new ConcurrentDictionary<SigningRefusal, bool>();
        signer.Changed = problem =>
        {
            if (problem is null)
                log.Info("the signer is back");
            else
                log.Warning("nothing is signed for now: {0}", problem);
        };
        signer.Refused = refusal =>
        {
            // Rejections tend to repeat, so log each kind once. The signer counts them.
            if (logged.TryAdd(refusal, true))
                log.Warning("the signer refused a signature: {0}", refusal.Describe());
        };
    }
}
