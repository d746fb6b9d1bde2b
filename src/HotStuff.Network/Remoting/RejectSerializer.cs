using System.ComponentModel;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace HotStuff.Cluster;

/// <summary>
/// Takes over the <c>identifier</c> of a serializer that decodes sender-chosen types, and rejects everything. Its string manifest keeps
/// Akka from resolving types. Akka drops rejected messages and continues.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RejectSerializer(ExtendedActorSystem system, Config config) : SerializerWithStringManifest(system)
{
    /// <inheritdoc/>
    public override int Identifier { get; } = config.GetInt("identifier");

    /// <inheritdoc/>
    public override string Manifest(object o) => "";

    /// <inheritdoc/>
    public override byte[] ToBinary(object obj) => throw new SerializationException($"{obj.GetType()} is never sent to another replica");

    /// <inheritdoc/>
    public override object FromBinary(byte[] bytes, string manifest) =>
        throw new SerializationException($"serializer {Identifier} is switched off");
}
