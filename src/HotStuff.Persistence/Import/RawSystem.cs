using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Journal;
using Akka.Persistence.Serialization;
using Akka.Serialization;

namespace HotStuff.Persistence;

/// <summary>
/// Creates a local copy of an actor system in which the plugins return what they have stored. Akka has no API for that, so the copy
/// replaces all serializers and event adapters. Otherwise adapters would be applied twice, and unknown fields and actor references lost.
/// </summary>
internal static class RawSystem
{
    /// <summary>The read journal of the target. That of the application may read another space.</summary>
    public const string TargetQueries = "hotstuff-import-queries";

    // Akka's modules use these serializer ids. Sharding, for example, has stored events even if the importing system does not load it.
    private const int ReservedIds = 41;

    public static bool Is(ActorSystem system) => system.Settings.Config.HasPath(TargetQueries);

    public static ActorSystem Create(ActorSystem application, string sourceJournal, string targetJournal)
    {
        var original = application.Settings.Config;
        var config = ConfigurationFactory.ParseString($$"""
            {{TargetQueries}} { class = "{{typeof(ReadJournalProvider).AssemblyQualifiedName}}", write-plugin = "{{targetJournal}}" }
            akka {
              extensions = []
              log-dead-letters = off
              log-serializer-override-on-start = off
              actor { provider = local, serialize-messages = off, serialize-creators = off }
              coordinated-shutdown { exit-clr = off, run-by-actor-system-terminate = off }
              persistence.snapshot-store.auto-start-snapshot-stores = []
              persistence.journal { auto-start-journals = [], plugin = "{{sourceJournal}}" }
            }
            """).WithFallback(Adapters(original, sourceJournal)).WithFallback(Adapters(original, targetJournal)).WithFallback(original);
        var serializers = SerializersOf((ExtendedActorSystem)application, original).ToList();
        // The name stays, because it is the default name of the space.
        return ActorSystem.Create(application.Name, application.Settings.Setup
            .And(BootstrapSetup.Create().WithConfig(config)).And(SerializationSetup.Create(system => Replace(serializers, system))));
    }

    // HOCON merges objects, so each binding must be overridden.
    private static Config Adapters(Config original, string journal)
    {
        var bound = original.GetConfig($"{journal}.event-adapter-bindings")?.AsEnumerable().Select(binding => binding.Key) ?? [];
        var bindings = bound.Append("System.Object").Select(type => $"\"{type}\" = hotstuff-import");
        return ConfigurationFactory.ParseString($$"""
            {{journal}} {
              event-adapters.hotstuff-import = "{{typeof(RawAdapter).AssemblyQualifiedName}}"
              event-adapter-bindings { {{string.Join(", ", bindings)}} }
            }
            """);
    }

    // Akka does not list its serializers, and only an instance knows its id.
    private static IEnumerable<SerializerDetails> SerializersOf(ExtendedActorSystem system, Config config)
    {
        foreach (var (name, typeName) in config.GetConfig("akka.actor.serializers").AsEnumerable())
        {
            if (Type.GetType(typeName.GetString()) is not null)
                yield return SerializerDetails.Create(name, Payloads.Named(system, name), []);
        }

        foreach (var details in system.Settings.Setup.Get<SerializationSetup>().GetOrElse(null!)?.CreateSerializers(system) ?? [])
            yield return details;
    }

    private static ImmutableHashSet<SerializerDetails> Replace(List<SerializerDetails> real, ExtendedActorSystem system) =>
    [
        .. from one in real
           where one.Serializer is not PersistenceSnapshotSerializer
           let envelopes = one.Serializer is PersistenceMessageSerializer ? new PersistenceMessageSerializer(system) : null
           select SerializerDetails.Create(one.Alias, new RawSerializer(system, one.Serializer.Identifier, envelopes), one.UseFor),
        .. from id in Enumerable.Range(0, ReservedIds).Except(real.Select(one => one.Serializer.Identifier))
           select SerializerDetails.Create($"hotstuff-import-{id}", new RawSerializer(system, id, envelopes: null), []),
    ];

    /// <summary>Opens only the envelope in which some journals keep an event together with its id and number.</summary>
    private sealed class RawSerializer(ExtendedActorSystem owner, int id, Serializer? envelopes) : SerializerWithStringManifest(owner)
    {
        public override int Identifier => id;

        public override object FromBinary(byte[] bytes, string manifest) => envelopes is not null
            && (string.IsNullOrEmpty(manifest) || typeof(IPersistentRepresentation).IsAssignableFrom(Type.GetType(manifest)))
                ? envelopes.FromBinary<Persistent>(bytes)
                : new Serialized(id, manifest ?? "", bytes);

        public override string Manifest(object o) => throw new NotSupportedException("an import does not write to its source");

        public override byte[] ToBinary(object obj) => throw new NotSupportedException("an import does not write to its source");
    }
}

/// <summary>An event with the manifest that its write adapter gave it, which a query's envelope lacks.</summary>
internal sealed record RawEvent(object Value, string Manifest);

internal sealed class RawAdapter : IReadEventAdapter
{
    public IEventSequence FromJournal(object evt, string manifest) => EventSequence.Single(new RawEvent(evt, manifest ?? ""));
}
