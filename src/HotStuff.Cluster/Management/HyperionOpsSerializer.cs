using System.Buffers.Binary;
using System.Reflection;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Hyperion;

namespace HotStuff.Cluster;

/// <summary>
/// Hyperion for untrusted management cluster messages. Hyperion allocates any claimed length and loads any named type. So a scan first
/// checks that the bytes have the exact shape of a known message, with all lengths in bounds.
/// </summary>
internal sealed class HyperionOpsSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    internal const int MaxBytes = 128 * 1024;

    internal const int WireIdentifier = OpsFrames.OpsMessagesIdentifier;

    // Hyperion's type markers.
    private const byte ByteArray = 9;
    private const byte KnownType = 254;

    // The index is the type's number on the wire, so append new types.
    private static readonly Type[] Messages = [typeof(OpsMessages.Frame), typeof(OpsMessages.Watcher), typeof(OpsMessages.Invitation)];
    private static readonly Type[][] Fields = [.. Messages.Select(FieldsOf)];

    // Hyperion generates code, and these messages flow only while somebody watches the page or a seed is missing.
    private readonly Lazy<Hyperion.Serializer> _hyperion = new(() => new(SerializerOptions.Default
        .WithVersionTolerance(false)
        .WithPreserveObjectReferences(false)
        .WithIgnoreSerializable(true)
        .WithDisallowUnsafeType(true)
        .WithKnownTypes(Messages)));

    public override int Identifier => WireIdentifier;

    public override string Manifest(object o) => o.GetType().Name;

    public override byte[] ToBinary(object obj)
    {
        using var bytes = new MemoryStream();
        _hyperion.Value.Serialize(obj, bytes);
        return bytes.ToArray();
    }

    /// <inheritdoc/>
    /// <exception cref="SerializationException">The message is invalid. Akka drops it and continues.</exception>
    public override object FromBinary(byte[] bytes, string manifest)
    {
        var number = Array.FindIndex(Messages, type => type.Name == manifest);
        if (number < 0 || bytes.Length > MaxBytes || !HasShape(bytes, number))
            throw new SerializationException("not a message of the management cluster");
        using var stream = new MemoryStream(bytes, writable: false);
        return _hyperion.Value.Deserialize<object>(stream);
    }

    /// <summary>The fields of a message in the order in which Hyperion writes them: by name.</summary>
    private static Type[] FieldsOf(Type message) =>
    [
        .. message.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .OrderBy(field => field.Name, StringComparer.Ordinal)
            .Select(field => field.FieldType)
    ];

    private static bool HasShape(ReadOnlySpan<byte> bytes, int number)
    {
        if (bytes is not [KnownType, var low, var high, ..] || (low | (high << 8)) != number)
            return false;
        var rest = bytes[3..];
        foreach (var field in Fields[number])
        {
            if (!TrySkip(ref rest, field))
                return false;
        }

        return rest.IsEmpty;
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> rest, Type field)
    {
        if (field == typeof(int))
            return TrySkip(ref rest, sizeof(int));
        if (field != typeof(byte[]))
            throw new NotSupportedException($"a message of the management cluster has a field of type {field}");
        return rest is [ByteArray, _, _, _, _, ..] && BinaryPrimitives.ReadInt32LittleEndian(rest[1..]) is var length
            && TrySkip(ref rest, 1 + sizeof(int)) && TrySkip(ref rest, length);
    }

    private static bool TrySkip(ref ReadOnlySpan<byte> rest, int length)
    {
        if (length < 0 || length > rest.Length)
            return false;
        rest = rest[length..];
        return true;
    }
}

/// <summary>
/// Our messages in the management cluster. They must be sealed classes with plain fields and no properties, because
/// <see cref="HyperionOpsSerializer"/> scans only that shape. Append new ones to its list.
/// </summary>
internal static class OpsMessages
{
    /// <summary>A <see cref="FeedFrame"/>.</summary>
    internal sealed class Frame
    {
        public int Replica;

        /// <summary>The frame as JSON in UTF-8.</summary>
        public byte[] Json = [];
    }

    /// <summary>Announces that a node has a viewer.</summary>
    internal sealed class Watcher
    {
        public int Replica;
    }

    /// <summary>Asks a node to join the sender's cluster.</summary>
    internal sealed class Invitation
    {
        /// <summary>The number of reachable members.</summary>
        public int Members;

        /// <summary>The uid of the oldest of them, which identifies the cluster.</summary>
        public int Oldest;
    }
}
