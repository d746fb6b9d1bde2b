using System.Collections.Frozen;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace HotStuff.Cluster;

/// <summary>
/// The consensus system's only serializer for peer messages. It passes bytes unchanged, from <see cref="WireEncoder"/> and into
/// <see cref="InboundFrame"/>.
/// </summary>
internal sealed class WireSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    /// <summary>The identifier on the wire; it never changes.</summary>
    public const int WireIdentifier = 4711;

    private readonly PeerGateSetup? _gate = system is null ? null : PeerGateSetup.Of(system);

    public override int Identifier => WireIdentifier;

    public override string Manifest(object o) => Outbound(o).Manifest;

    public override byte[] ToBinary(object obj) => Outbound(obj).Bytes;

    public override object FromBinary(byte[] bytes, string manifest) =>
        _gate?.Endpoints?.Redeem(manifest, bytes) ?? new InboundFrame(manifest, bytes);

    private static OutboundFrame Outbound(object message) =>
        message as OutboundFrame ?? throw new ArgumentException($"{message.GetType()} is not a frame", nameof(message));
}

/// <summary>
/// Akka's miscellaneous serializer, restricted to the configured <c>inbound-manifests</c>. Other manifests carry nested payloads or HOCON,
/// which can overflow the stack.
/// </summary>
internal sealed class GuardedMiscSerializer(ExtendedActorSystem system, Config config) : SerializerWithStringManifest(system)
{
    private readonly MiscMessageSerializer _inner = new(system);
    private readonly FrozenSet<string> _inbound = config.GetStringList("inbound-manifests").ToFrozenSet(StringComparer.Ordinal);

    public override int Identifier => _inner.Identifier;

    public override string Manifest(object o) => _inner.Manifest(o);

    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    public override object FromBinary(byte[] bytes, string manifest) => manifest is not null && _inbound.Contains(manifest)
        ? _inner.FromBinary(bytes, manifest)
        : throw new SerializationException("rejected an internal Akka message that replicas never send");
}

/// <summary>
/// Takes over the <c>identifier</c> of a serializer that decodes sender-chosen types, and rejects everything. Its string manifest keeps
/// Akka from resolving types. Akka drops rejected messages and continues.
/// </summary>
internal sealed class RejectSerializer(ExtendedActorSystem system, Config config) : SerializerWithStringManifest(system)
{
    public override int Identifier { get; } = config.GetInt("identifier");

    public override string Manifest(object o) => "";

    public override byte[] ToBinary(object obj) => throw new SerializationException($"{obj.GetType()} is never sent to another replica");

    public override object FromBinary(byte[] bytes, string manifest) =>
        throw new SerializationException($"serializer {Identifier} is switched off");
}
