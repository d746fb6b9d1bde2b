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
    // Lazy, so that a class that cannot be loaded fails each write with the reason.
    private readonly Lazy<Serializer>? _named = string.IsNullOrEmpty(serializerName) ? null : new(() => Named(system, serializerName));

    /// <summary>Uses the plugin's setting <c>serializer</c>. Akka's default for it must not override a binding of all objects.</summary>
    public static Payloads Of(ActorSystem system, string pluginId, Config plugin)
    {
        var root = system.Settings.Config;
        var name = plugin.GetString("serializer") is not "json" and var own ? own : root.GetString($"{pluginId}.serializer");
        if (string.IsNullOrEmpty(name) || root.HasPath($"akka.actor.serializers.{name}") || FromSetup(system, name) is not null)
            return new Payloads(system, name);
        SettingWarnings.Log(
            system,
            $"{pluginId}.serializer is '{name}', which akka.actor.serializers lacks, so only the bindings apply; "
            + "if that serializer was meant to encrypt, the data is stored unencrypted");
        return new Payloads(system);
    }

    public WireWriter Write(object value, string? adapterManifest = null, int minBytes = 0)
    {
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
        if (FromSetup(system, name) is { } own)
            return own;
        var settings = system.Settings.Config;
        if (Type.GetType(settings.GetString($"akka.actor.serializers.{name}") ?? "") is not { } type)
            throw new ConfigurationException($"the plugin's serializer is '{name}', but akka.actor.serializers has no such class");
        var options = settings.GetConfig($"akka.actor.serialization-settings.{name}");
        object[] arguments = options.IsNullOrEmpty() ? [system] : [system, options];
        return (Serializer)Activator.CreateInstance(type, arguments)!;
    }

    private static Serializer? FromSetup(ActorSystem system, string name) => system.Settings.Setup.Get<SerializationSetup>()
        .GetOrElse(null!)?.CreateSerializers((ExtendedActorSystem)system).FirstOrDefault(one => one.Alias == name)?.Serializer;

    private Serialized Serialize(object value) => Serializers.WithTransport((ExtendedActorSystem)system, () =>
    {
        var serializer = SerializerFor(value);
        var bytes = IsWrapped(value) ? SnapshotWrappers.Write(value, Serialize) : serializer.ToBinary(value);
        return new Serialized(serializer.Identifier, Serializers.ManifestFor(serializer, value) ?? "", bytes);
    });

    // The plugin's serializer may encrypt, so an import must not bypass it.
    private Serialized Convert(Serialized imported) => _named is not null && imported.Open(system) is var value
        && (IsWrapped(value) || SerializerFor(value).Identifier != imported.SerializerId)
            ? Serialize(value)
            : imported;

    private bool IsWrapped(object value) =>
        _named is not null && SnapshotWrappers.IsWrapper(value) && SerializerFor(value) is PersistenceMessageSerializer;

    // FindSerializerFor takes a name too, but caches its first result for a type. The name would be ignored after any other use of it.
    private Serializer SerializerFor(object value)
    {
        var bound = system.Serialization.FindSerializerFor(value);
        return _named?.Value is { } named && bound == system.Serialization.FindSerializerForType(typeof(object)) ? named : bound;
    }
}
