using System.Collections.Frozen;
using System.ComponentModel;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Serialization;
using Akka.Serialization;

namespace HotStuff.Cluster;

/// <summary>
/// Akka's miscellaneous serializer, restricted to the configured <c>inbound-manifests</c>. Other manifests carry nested payloads or HOCON,
/// which can overflow the stack.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GuardedMiscSerializer(ExtendedActorSystem system, Config config) : SerializerWithStringManifest(system)
{
    private readonly MiscMessageSerializer _inner = new(system);
    private readonly FrozenSet<string> _inbound = config.GetStringList("inbound-manifests").ToFrozenSet(StringComparer.Ordinal);

    /// <inheritdoc/>
    public override int Identifier => _inner.Identifier;

    /// <inheritdoc/>
    public override string Manifest(object o) => _inner.Manifest(o);

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => _inner.ToBinary(obj);

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) => manifest is not null && _inbound.Contains(manifest)
        ? _inner.FromBinary(bytes, manifest)
        : throw new SerializationException("refused a message of Akka's own that no replica sends");
}
