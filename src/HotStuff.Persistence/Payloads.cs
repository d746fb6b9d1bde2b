using System.Collections.Immutable;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Serialization;
using Akka.Serialization;
using Serializers = Akka.Serialization.Serialization;

namespace HotStuff.Persistence;

/// <summary>An event or snapshot as a serializer has written it.</summary>
internal readonly record struct Serialized(int SerializerId, string Manifest, byte[] Bytes)
{
    public object Open(ActorSystem system) => system.Serialization.Deserialize(Bytes, SerializerId, Manifest);
}

/// <summary>Encodes events and snapshots with Akka's serializers: serializer id, manifest, bytes, adapter's manifest, padding.</summary>
internal sealed class Payloads(ActorSystem system, string? serializerName = null)
{
    private const string Bindings = "akka.actor.serialization-bindings";

    // Lazy, so that an unknown name or a class that cannot be loaded fails each write with the reason.
    private readonly Lazy<Serializer>? _named = string.IsNullOrEmpty(serializerName) ? null : new(() => Named(system, serializerName!));
    private readonly Lazy<Type[]> _ownBindings = new(() => OwnBindings(system));

    public static Payloads OfJournal(ActorSystem system, string id, Config plugin) => new(system, NameIn(system, id, plugin));

    /// <summary>Snapshots hold the same data as events, so a store without a serializer uses its journal's, or the default one's.</summary>
    public static Payloads OfSnapshotStore(ActorSystem system, string id, Config plugin)
    {
        var root = system.Settings.Config;
        var inherited = new[] { id.Replace(".snapshot-store.", ".journal."), root.GetString("akka.persistence.journal.plugin") }
            .Where(journal => !string.IsNullOrEmpty(journal))
            .Select(journal => NameIn(system, journal, PluginSections.Journal(root, journal)));
        return new(system, NameIn(system, id, plugin) ?? inherited.FirstOrDefault(name => name is not (null or "json")));
    }

    public void Validate() => _ = (_named?.Value, _ownBindings.Value);

    public WireWriter Write(object value, string? adapterManifest = null, int minBytes = 0)
    {
        Validate();
        var (serializer, manifest, bytes) = value is Serialized imported ? Convert(imported) : Serialize(value);
        var payload = new WireWriter().Number((uint)serializer).Text(manifest).Bytes(bytes).Text(adapterManifest ?? "");
        return payload.Bytes(new byte[Math.Max(0, minBytes - payload.Length)]);
    }

    public (object Value, string AdapterManifest) Read(ReadOnlyMemory<byte> payload)
    {
        var from = new WireReader(payload);
        var (serializer, manifest) = ((int)from.Number(uint.MaxValue), from.Text(int.MaxValue));
        var (bytes, adapterManifest, _) = (from.Bytes(), from.Text(int.MaxValue), from.Bytes());
        return from.IsComplete
            ? (system.Serialization.Deserialize(bytes.ToArray(), serializer, manifest), adapterManifest)
            : throw new InvalidDataException("a stored event or snapshot was not written by this plugin");
    }

    public Persistent Read(IndexEntry entry)
    {
        var (value, manifest) = Read(entry.Record.Payload);
        return new Persistent(value, entry.Sequence, entry.Id, manifest, writerGuid: entry.Record.Writer, timestamp: entry.Record.Ticks);
    }

    // Akka has no public lookup by name.
    public static Serializer Named(ActorSystem system, string name)
    {
        if (FromSetup(system).FirstOrDefault(one => one.Alias == name) is { } own)
            return own.Serializer;
        var settings = system.Settings.Config;
        if (ClassOf(settings, name) is not { } type)
            throw new ConfigurationException($"the plugin's serializer is '{name}', but akka.actor.serializers has no such class");
        var options = settings.GetConfig($"akka.actor.serialization-settings.{name}");
        object[] arguments = options.IsNullOrEmpty() ? [system] : [system, options];
        return (Serializer)Activator.CreateInstance(type, arguments)!;
    }

    // Akka's default for the setting must not override a binding of all objects.
    private static string? NameIn(ActorSystem system, string id, Config plugin) =>
        (plugin.GetString("serializer") is var own and not "json" ? own : system.Settings.Config.GetString($"{id}.serializer"))
            is { Length: > 0 } name ? name : null;

    private static ImmutableHashSet<SerializerDetails> FromSetup(ActorSystem system) =>
        system.Settings.Setup.Get<SerializationSetup>().GetOrElse(null!)?.CreateSerializers((ExtendedActorSystem)system) ?? [];

    /// <summary>The bound types, without those of .NET and Protobuf's interface, which Akka has bound.</summary>
    private static Type[] OwnBindings(ActorSystem system)
    {
        var (root, setup) = (system.Settings.Config, FromSetup(system));
        var types = setup.SelectMany(one => one.UseFor).ToList();
        foreach (var (typeName, value) in root.GetConfig(Bindings).AsEnumerable())
        {
            // Akka skips a binding with a typo, and then writes the type as JSON.
            var (type, name) = (Type.GetType(typeName), value.GetString());
            if (type is null && typeName.StartsWith("Akka.", StringComparison.Ordinal))
                continue;
            types.Add(type ?? throw new ConfigurationException($"{Bindings} has '{typeName}', but there is no such type"));
            if (!setup.Any(one => one.Alias == name) && ClassOf(root, name) is null)
                throw new ConfigurationException($"{Bindings} binds {type} to '{name}', but akka.actor.serializers has no such class");
        }

        return [.. types.Where(type => type.Assembly != typeof(object).Assembly && type.FullName != "Google.Protobuf.IMessage")];
    }

    private static Type? ClassOf(Config root, string name) => Type.GetType(root.GetString($"akka.actor.serializers.{name}") ?? "");

    private Serialized Serialize(object value) => Serializers.WithTransport((ExtendedActorSystem)system, () =>
    {
        var serializer = SerializerFor(value);
        RequireCovered(value, serializer);
        var bytes = IsWrapped(value) ? SnapshotWrappers.Write(value, Serialize) : serializer.ToBinary(value);
        return new Serialized(serializer.Identifier, Serializers.ManifestFor(serializer, value) ?? "", bytes);
    });

    // The plugin's serializer may encrypt, so an import must not bypass it.
    private Serialized Convert(Serialized imported) => _named is not null && imported.Open(system) is var value
        && (IsWrapped(value) || AkkaEnvelopes.Contents(value).Count > 0 || SerializerFor(value).Identifier != imported.SerializerId)
            ? Serialize(value)
            : imported;

    private bool IsWrapped(object value) =>
        _named is not null && SnapshotWrappers.IsWrapper(value) && SerializerFor(value) is PersistenceMessageSerializer;

    /// <summary>Akka's serializers look only at the bindings for the application's data in their own types.</summary>
    private void RequireCovered(object value, Serializer serializer)
    {
        if (_named is null || serializer == _named.Value || !AkkaEnvelopes.IsAkkas(serializer.GetType()) || IsWrapped(value))
            return;
        var bypassed = AkkaEnvelopes.Contents(value)
            .FirstOrDefault(type => SerializerFor(type).Identifier != system.Serialization.FindSerializerForType(type).Identifier);
        if (bypassed is not null)
        {
            throw new ConfigurationException(
                $"the plugin's serializer cannot reach the {bypassed} in {value.GetType().Name}; "
                + $"bind that type to '{serializerName}' in {Bindings}");
        }
    }

    private Serializer SerializerFor(object? value) =>
        value is null ? system.Serialization.FindSerializerFor(value) : SerializerFor(value.GetType());

    // FindSerializerFor takes a name too, but caches its first result for a type. The name would be ignored after any other use of it.
    private Serializer SerializerFor(Type type)
    {
        var bound = system.Serialization.FindSerializerForType(type);
        return _named?.Value is { } named && (bound == system.Serialization.FindSerializerForType(typeof(object)) || IsBoundByAkka())
            ? named
            : bound;

        // Akka binds byte arrays, strings, integers, exceptions and Protobuf messages in every application.
        bool IsBoundByAkka() => AkkaEnvelopes.IsAkkas(bound.GetType()) && !Array.Exists(_ownBindings.Value, type.IsAssignableTo)
            && !AkkaEnvelopes.IsAkkas(type);
    }
}
