using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Transport;

namespace HotStuff.ClientProtocol;

/// <summary>Frame types, numbered as on the wire.</summary>
internal enum FrameType : byte
{
    Hello = 1,
    Welcome = 2,
    Refused = 3,
    Submit = 4,
    Replies = 5,
    Rejected = 6,
    QueryRequest = 7,
    QueryReply = 8,
    StatusRequest = 9,
    StatusReply = 10,
    OpenSession = 11,
    Signed = 12,
    EpochBegan = 13,
    HandoversRequest = 14,
    Handovers = 15,
    ProposeEpoch = 16,
    EpochProposed = 17,
    AddressNotices = 18,
    BackupRequest = 19,
    BackupReply = 20,
    QueryReplies = 21,
    Subscribe = 22,
    Push = 23,
    KeyExchange = 24,
    Heartbeat = 25,
}

/// <summary>Outcome of reading a frame.</summary>
internal enum FrameRead
{
    Complete,

    Incomplete,

    /// <summary>The length is zero or too large. The connection is unusable.</summary>
    BadLength,
}

/// <summary>Client protocol frames: remaining length (u32, big-endian), type (u8), one protobuf message.</summary>
/// <remarks>Frame size limits count the bytes after the length.</remarks>
internal static class Frame
{
    /// <summary>Hello's version on chains with unsigned commands.</summary>
    public const uint ProtocolVersion = 1;

    /// <summary>Hello's version on chains with signed commands.</summary>
    public const uint SignedProtocolVersion = 2;

    public const int HeaderSize = 5;

    /// <summary>Frame limit until a Hello is accepted.</summary>
    public const int MaxHelloBytes = 256;

    /// <summary>Frame limit for any answer to a Hello.</summary>
    public const int MaxWelcomeBytes = 1024;

    /// <summary>Maximum bytes around a message's one long field, including the frame type.</summary>
    public const int Overhead = 64;

    /// <summary>Frame limit from replica to client.</summary>
    public const int MaxReplyBytes = 16 * 1024 * 1024;

    /// <summary>The size limit of <see cref="QueryReplies"/>. A longer answer is sent alone.</summary>
    public const int MaxQueryRepliesBytes = 64 * 1024;

    /// <summary>
    /// The usual size limit of a response with epoch changes (<see cref="Handover"/>). A response with only one may reach
    /// <see cref="MaxHandoversBytes"/>.
    /// </summary>
    public const int HandoversBytes = 1024 * 1024;

    public const int MaxHandoversBytes = 2 * HandoversBytes;

    /// <summary>Frame limit for an epoch proposal.</summary>
    public const int MaxProposalBytes = NextEpoch.MaxFileBytes + Overhead;

    /// <summary>Both sides end a subscription after this time, without a message.</summary>
    public static readonly TimeSpan SubscriptionLifetime = TimeSpan.FromSeconds(2);

    /// <summary>A quarter of the silence after which a client reconnects.</summary>
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3);

    /// <summary>Both sides derive the version from the genesis file.</summary>
    public static uint VersionOf(ProtocolLimits limits) => limits.Format.AuthenticatesConnections ? SignedProtocolVersion : ProtocolVersion;

    /// <summary>
    /// Consumes one frame without allocating. An oversized frame is rejected from its header. Only <paramref name="longType"/> may exceed
    /// <paramref name="maxBytes"/>, up to <paramref name="maxLongBytes"/>.
    /// </summary>
    public static FrameRead TryRead(
        ref ReadOnlySequence<byte> buffer,
        int maxBytes,
        out FrameType type,
        out ReadOnlySequence<byte> message,
        FrameType longType = default,
        int maxLongBytes = 0)
    {
        type = default;
        message = default;
        var prefix = new LengthPrefix(sizeof(int), 1, Math.Max(maxBytes, maxLongBytes));
        if (buffer.Length < prefix.Size)
            return FrameRead.Incomplete;

        Span<byte> header = stackalloc byte[HeaderSize];
        buffer.Slice(0, Math.Min(buffer.Length, HeaderSize)).CopyTo(header);
        if (!prefix.TryRead(header, out var length))
            return FrameRead.BadLength;
        if (buffer.Length < HeaderSize)
            return FrameRead.Incomplete;
        type = (FrameType)header[prefix.Size];
        if (length > maxBytes && type != longType)
            return FrameRead.BadLength;
        if (buffer.Length - prefix.Size < length)
            return FrameRead.Incomplete;

        message = buffer.Slice(HeaderSize, length - 1);
        buffer = buffer.Slice(message.End);
        return FrameRead.Complete;
    }

    public static void Write(IBufferWriter<byte> destination, FrameType type, IMessage message, int messageSize)
    {
        Span<byte> header = stackalloc byte[HeaderSize];
        BinaryPrimitives.WriteUInt32BigEndian(header, (uint)messageSize + 1);
        header[4] = (byte)type;
        destination.Write(header);
        message.WriteTo(destination);
    }

    /// <summary>Parses untrusted bytes.</summary>
    public static bool TryParse<T>(MessageParser<T> parser, ReadOnlySequence<byte> bytes, [NotNullWhen(true)] out T? message)
        where T : class, IMessage<T>
    {
        try
        {
            message = parser.ParseFrom(bytes);
            return true;
        }
        catch (InvalidProtocolBufferException)
        {
            message = null;
            return false;
        }
    }
}

/// <summary>Parsers that discard unknown fields, to avoid retaining untrusted data.</summary>
internal static class Parsers
{
    public static readonly MessageParser<Hello> Hello = Discarding(ClientProtocol.Hello.Parser);
    public static readonly MessageParser<Welcome> Welcome = Discarding(ClientProtocol.Welcome.Parser);
    public static readonly MessageParser<Refused> Refused = Discarding(ClientProtocol.Refused.Parser);
    public static readonly MessageParser<OpenSession> OpenSession = Discarding(ClientProtocol.OpenSession.Parser);
    public static readonly MessageParser<KeyExchange> KeyExchange = Discarding(ClientProtocol.KeyExchange.Parser);
    public static readonly MessageParser<Signed> Signed = Discarding(ClientProtocol.Signed.Parser);
    public static readonly MessageParser<Submit> Submit = Discarding(ClientProtocol.Submit.Parser);
    public static readonly MessageParser<Replies> Replies = Discarding(ClientProtocol.Replies.Parser);
    public static readonly MessageParser<Rejected> Rejected = Discarding(ClientProtocol.Rejected.Parser);
    public static readonly MessageParser<QueryRequest> QueryRequest = Discarding(ClientProtocol.QueryRequest.Parser);
    public static readonly MessageParser<QueryReply> QueryReply = Discarding(ClientProtocol.QueryReply.Parser);
    public static readonly MessageParser<QueryReplies> QueryReplies = Discarding(ClientProtocol.QueryReplies.Parser);
    public static readonly MessageParser<Subscribe> Subscribe = Discarding(ClientProtocol.Subscribe.Parser);
    public static readonly MessageParser<Push> Push = Discarding(ClientProtocol.Push.Parser);
    public static readonly MessageParser<PushedPage> PushedPage = Discarding(ClientProtocol.PushedPage.Parser);
    public static readonly MessageParser<KeyProofs> KeyProofs = Discarding(ClientProtocol.KeyProofs.Parser);
    public static readonly MessageParser<StatusRequest> StatusRequest = Discarding(ClientProtocol.StatusRequest.Parser);
    public static readonly MessageParser<StatusReply> StatusReply = Discarding(ClientProtocol.StatusReply.Parser);
    public static readonly MessageParser<EpochBegan> EpochBegan = Discarding(ClientProtocol.EpochBegan.Parser);
    public static readonly MessageParser<HandoversRequest> HandoversRequest = Discarding(ClientProtocol.HandoversRequest.Parser);
    public static readonly MessageParser<Handovers> Handovers = Discarding(ClientProtocol.Handovers.Parser);
    public static readonly MessageParser<ProposeEpoch> ProposeEpoch = Discarding(ClientProtocol.ProposeEpoch.Parser);
    public static readonly MessageParser<AddressNotices> AddressNotices = Discarding(ClientProtocol.AddressNotices.Parser);
    public static readonly MessageParser<EpochProposed> EpochProposed = Discarding(ClientProtocol.EpochProposed.Parser);
    public static readonly MessageParser<BackupRequest> BackupRequest = Discarding(ClientProtocol.BackupRequest.Parser);
    public static readonly MessageParser<BackupReply> BackupReply = Discarding(ClientProtocol.BackupReply.Parser);

    private static MessageParser<T> Discarding<T>(MessageParser<T> parser)
        where T : IMessage<T> => parser.WithDiscardUnknownFields(true);
}

/// <summary>Classifies rejections.</summary>
internal static class Rejections
{
    /// <summary>Whether the commands should merely be resent later or elsewhere.</summary>
    /// <remarks>
    /// Such rejections are unsigned. A forger could cause the same delay by dropping messages. Signing would cost an overloaded replica
    /// more than accepting the commands.
    /// </remarks>
    public static bool IsPostponement(this Rejected rejected) =>
        rejected is { Rights: null, Reason: Rejected.Types.Reason.Overloaded or Rejected.Types.Reason.WindowFull };
}
