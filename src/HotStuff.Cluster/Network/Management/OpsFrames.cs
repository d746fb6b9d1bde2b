using System.Collections.Frozen;
using System.Text;

namespace HotStuff.Network;

/// <summary>
/// Allowlist of management cluster messages. All others are rejected undecoded: system messages can suspend and stop actors, deep nesting
/// overflows the stack, and senders must not choose types.
/// </summary>
internal static class OpsFrames
{
    public const int OpsMessagesIdentifier = 4201;

    // Serializer identifiers.
    private const int Membership = 5;
    private const int Selection = 6;
    private const int PublishSubscribe = 9;
    private const int Miscellaneous = 16;

    private static readonly FrozenSet<string> MembershipManifests = FrozenSet.Create(
        StringComparer.Ordinal,
        [
            "HB",
            "HBR",
            .. new[]
            {
                "ClusterHeartbeatSender+Heartbeat", "ClusterHeartbeatSender+HeartbeatRsp", "GossipStatus", "GossipEnvelope",
                "InternalClusterAction+InitJoin", "InternalClusterAction+InitJoinAck", "InternalClusterAction+InitJoinNack",
                "InternalClusterAction+Join", "InternalClusterAction+Welcome", "InternalClusterAction+ExitingConfirmed",
                "ClusterUserAction+Leave", "ClusterUserAction+Down",
            }.Select(type => $"Akka.Cluster.{type}, Akka.Cluster"),
        ]);

    /// <summary>Returns null for an allowed frame.</summary>
    public static TransportRefusal? Judge(ReadOnlyMemory<byte> bytes) => AkkaFrame.TryParse(bytes) switch
    {
        null => TransportRefusal.Malformed,
        { IsSystem: true } => TransportRefusal.SystemMessage,
        { Kind: AkkaFrameKind.Message } message when !IsExpected(message.SerializerId, message.Manifest, message.Payload) =>
            TransportRefusal.Payload,
        _ => null,
    };

    private static bool IsExpected(int serializer, ReadOnlyMemory<byte> manifest, ReadOnlyMemory<byte> payload) => serializer == Selection
        ? TrySelected(payload) is { } selected && IsPlain(selected.SerializerId, selected.Manifest)
        : IsPlain(serializer, manifest);

    /// <summary>Whether the message is allowed and nests no other.</summary>
    private static bool IsPlain(int serializer, ReadOnlyMemory<byte> manifest)
    {
        if (manifest.Length > 128)
            return false;
        var name = Encoding.UTF8.GetString(manifest.Span);
        return serializer switch
        {
            Membership => MembershipManifests.Contains(name),
            // Subscription status and delta.
            PublishSubscribe => name is "A" or "B",
            Miscellaneous => name is "RWHB" or "RWHR",
            OpsMessagesIdentifier => true,
            _ => false,
        };
    }

    /// <summary>Unwraps an actor selection envelope.</summary>
    private static AkkaFrame? TrySelected(ReadOnlyMemory<byte> envelope)
    {
        var reader = new ProtobufReader(envelope);
        var hasMessage = reader.TryBytes(1, out var message);
        while (reader.TryBytes(2, out _))
        {
            // Only the selection's pattern may follow. A second message would be merged with the first.
        }

        return hasMessage && reader.IsAtEnd ? AkkaFrame.TryParseSerialized(message) : null;
    }
}
