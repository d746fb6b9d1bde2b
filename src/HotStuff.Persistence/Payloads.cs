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
    // Akka and Akka.Remote bind byte arrays, strings, integers and Protobuf messages to these, in every application.
    private static readonly string[] PlainSerializers =
    [
        typeof(ByteArraySerializer).FullName!, "Akka.Remote.Serialization.PrimitiveSerializers",
        "Akka.Remote.Serialization.ProtobufSerializer",
    ];

    // Lazy, so that an unknown name or a class that cannot be loaded fails each write with the reason.
    private readonly Lazy<Serializer>? _named = string.IsNullOrEmpty(serializerName) ? null : new(() => Named(system, serializerName!));
    private readonly Lazy<Type[]> _ownBindings = new(() => OwnBindings(system));

    /// <summary>Uses the plugin's setting <c>serializer</c>. Akka's default for it must not override a binding of all objects.</summary>
    public static Payloads Of(ActorSystem system, string pluginId, Config plugin)
    {
        var own = plugin.GetString("serializer");
        return new Payloads(system, own == "json" ? system.Settings.Config.GetString($"{pluginId}.serializer") : own);
    }

    public void Validate() => _ = _named?.Value;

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
        if (FromSetup(system).FirstOrDefault(one => one.Alias == name) is { } own)
            return own.Serializer;
        var settings = system.Settings.Config;
        if (Type.GetType(settings.GetString($"akka.actor.serializers.{name}") ?? "") is not { } type)
            throw new ConfigurationException($"the plugin's serializer is '{name}', but akka.actor.serializers has no such class");
        var options = settings.GetConfig($"akka.actor.serialization-settings.{name}");
        object[] arguments = options.IsNullOrEmpty() ? [system] : [system, options];
        return (Serializer)Activator.CreateInstance(type, arguments)!;
    }

    private static ImmutableHashSet<SerializerDetails> FromSetup(ActorSystem system) =>
        system.Settings.Setup.Get<SerializationSetup>().GetOrElse(null!)?.CreateSerializers((ExtendedActorSystem)system) ?? [];

    /// <summary>The bound types, without those of .NET and Protobuf's interface, which Akka has bound.</summary>
    private static Type[] OwnBindings(ActorSystem system) =>
    [
        .. PluginSections.Keys(system.Settings.Config.GetConfig("akka.actor.serialization-bindings")).Select(Type.GetType).OfType<Type>()
            .Concat(FromSetup(system).SelectMany(one => one.UseFor))
            .Where(type => type.Assembly != typeof(object).Assembly && type.FullName != "Google.Protobuf.IMessage"),
    ];

    private Serialized Serialize(object value) => Serializers.WithTransport((ExtendedActorSystem)system, () =>
    {
        var serializer = SerializerFor(value);
        RequireCovered(value, serializer);
        var bytes = IsWrapped(value) ? SnapshotWrappers.Write(value, Serialize) : serializer.ToBinary(value);
        return new Serialized(serializer.Identifier, Serializers.ManifestFor(serializer, value) ?? "", bytes);
    });

    // The plugin's serializer may encrypt, so an import must not bypass it.
    private Serialized Convert(Serialized imported) => _named is not null && imported.Open(system) is var value
        && (IsWrapped(value) || IsAkkasContainer(value) || SerializerFor(value).Identifier != imported.SerializerId)
            ? Serialize(value)
            : imported;

    private bool IsWrapped(object value) =>
        _named is not null && SnapshotWrappers.IsWrapper(value) && SerializerFor(value) is PersistenceMessageSerializer;

    // Such as the events and snapshots of reliable delivery's durable queue.
    private static bool IsAkkasContainer(object? value) =>
        value?.GetType() is { IsGenericType: true, Namespace: { } name } && name.StartsWith("Akka.", StringComparison.Ordinal);

    /// <summary>Akka's serializers look only at the bindings for the application's data in their own types.</summary>
    private void RequireCovered(object value, Serializer serializer)
    {
        if (_named is null || serializer == _named.Value || !IsAkkasContainer(value) || IsWrapped(value))
            return;
        var bypassed = Array.Find(
            value.GetType().GenericTypeArguments,
            type => SerializerFor(type).Identifier != system.Serialization.FindSerializerForType(type).Identifier);
        if (bypassed is not null)
        {
            throw new ConfigurationException(
                $"the plugin's serializer cannot reach the {bypassed} in {value.GetType().Name}; "
                + $"bind that type to '{serializerName}' in akka.actor.serialization-bindings");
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

        bool IsBoundByAkka() =>
            PlainSerializers.Contains(bound.GetType().FullName) && !Array.Exists(_ownBindings.Value, type.IsAssignableTo);
    }
}
