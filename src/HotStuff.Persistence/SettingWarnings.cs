using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;

namespace HotStuff.Persistence;

/// <summary>Logs each warning about the settings once per actor system, however many plugins and leases share them.</summary>
internal static class SettingWarnings
{
    public static void Log(ActorSystem system, string warning)
    {
        if (system.WithExtension<Logged, Provider>().TryAdd(warning, value: true))
            Logging.GetLogger(system, typeof(HotStuffPersistence)).Warning("{0}", warning);
    }

    private sealed class Logged : ConcurrentDictionary<string, bool>, IExtension;

    private sealed class Provider : ExtensionIdProvider<Logged>
    {
        public override Logged CreateExtension(ExtendedActorSystem system) => new();
    }
}
