using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.ClientProtocol;

/// <summary>Wire conversion of values. Invalid input yields null, never an exception.</summary>
internal static class WireValues
{
    public static ByteString ToWire(ChainId chain) => UnsafeByteOperations.UnsafeWrap(chain.Hash.ToArray());

    public static ByteString ToWire(Digest digest) => UnsafeByteOperations.UnsafeWrap(digest.ToArray());

    public static ByteString ToWire(ClientId client)
    {
        var bytes = new byte[ClientId.Size];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, client.Value);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    public static Digest? Digest(ByteString bytes) => bytes.Length == Consensus.Digest.Size ? new Digest(bytes.Span) : null;

    /// <summary>A <see cref="ProtocolLimits.HistoryId"/>, which is absent if it is zero.</summary>
    public static Digest History(ByteString id) => Digest(id) ?? default;

    public static ByteString HistoryToWire(Digest id) => id == default ? ByteString.Empty : ToWire(id);

    public static ClientId? Client(ByteString bytes) =>
        bytes.Length == ClientId.Size ? new ClientId(BinaryPrimitives.ReadUInt128BigEndian(bytes.Span)) : null;

    public static Replies ToWire(ReplicaId replica, Epoch epoch, IReadOnlyList<BatchResults> batch, Signature signature, ReplicaId? next)
    {
        var replies = new Replies
        {
            Replica = (uint)replica.Index,
            Epoch = (ulong)epoch.Number,
            Signature = UnsafeByteOperations.UnsafeWrap(signature.Bytes),
        };
        if (next is { } proposer)
            replies.NextProposer = (uint)proposer.Index;
        for (var i = 0; i < batch.Count; i++)
        {
            var result = new BatchResult
            {
                FirstSequence = (ulong)batch[i].FirstSequence,
                Count = (uint)batch[i].Count,
                Results = UnsafeByteOperations.UnsafeWrap(batch[i].Encoded),
            };
            if (batch[i].Execution is { } execution)
            {
                result.Height = (ulong)execution.Height.Number;
                if (execution.Commands != default)
                    result.Commands = ToWire(execution.Commands);
            }

            replies.Batches.Add(result);
        }

        return replies;
    }

    public static SignedOrigin ToWire(Origin origin, View settled) =>
        new() { TimeMs = (ulong)origin.Time.ToUnixTimeMilliseconds(), Member = ToWire(origin.Member), View = (ulong)settled.Number };

    public static (Origin? Origin, View Settled) OriginOf(SignedOrigin? signed) =>
        signed is null || signed.View > (ulong)Origin.MaxView.Number
            ? default
            : (Origin.Of(Number(signed.TimeMs), Digest(signed.Member) ?? default), new View((long)signed.View));

    /// <summary>Decodes results of unsigned commands.</summary>
    public static BatchResults? Results(ClientId client, BatchResult result) => Results(client, result, null);

    /// <summary>Decodes results with their command digest and height.</summary>
    public static BatchResults? SignedResults(ClientId client, BatchResult result) =>
        result.Commands.IsEmpty ? Results(client, result, new Execution(Height(result.Height), default))
        : Digest(result.Commands) is { } commands ? Results(client, result, new Execution(Height(result.Height), commands))
        : null;

    private static BatchResults? Results(ClientId client, BatchResult result, Execution? execution) =>
        result.FirstSequence <= CommandBatch.MaxSequence && result.Count <= int.MaxValue
            ? BatchResults.TryRead(client, (long)result.FirstSequence, (int)result.Count, result.Results.Memory, execution)
            : null;

    /// <summary>Decodes a <see cref="QueryReply"/> or <see cref="QueryReplies"/>, without verifying its signature.</summary>
    public static IReadOnlyList<QueryReply>? Answers(Signed signed)
    {
        var bytes = new ReadOnlySequence<byte>(signed.Message.Memory);
        if (signed.Type == (uint)FrameType.QueryReply)
            return Frame.TryParse(Parsers.QueryReply, bytes, out var reply) ? [reply] : null;
        return bytes.Length <= Frame.MaxQueryRepliesBytes && Frame.TryParse(Parsers.QueryReplies, bytes, out var all) ? all.Replies : null;
    }

    public static StatusReply ToWire(long id, NodeStatus status)
    {
        var reply = ToWire(status);
        reply.Id = (ulong)id;
        reply.Evidence.AddRange(status.Evidence.Select(UnsafeByteOperations.UnsafeWrap));
        return reply;
    }

    private static StatusReply ToWire(NodeStatus status) => new()
    {
        View = (ulong)status.View.Number,
        Leader = (uint)status.Leader.Index,
        CommittedHeight = (ulong)status.Committed.Number,
        ExecutedHeight = (ulong)status.Executed.Number,
        LockedView = (ulong)status.LockedView.Number,
        HighQcView = (ulong)status.HighQcView.Number,
        PeersProven = (uint)status.PeersProven,
        PendingCommands = (ulong)status.PendingCommands,
        Timeouts = (ulong)status.Timeouts,
        Blocks = (ulong)status.Blocks,
        CommandsExecuted = (ulong)status.CommandsExecuted,
        Duplicates = (ulong)status.Duplicates,
        StateDigest = status.StateDigest is { } digest ? UnsafeByteOperations.UnsafeWrap(digest.ToArray()) : ByteString.Empty,
        Version = status.Version,
        RulesVersion = (uint)(status.RulesVersion ?? 0),
        LatestTypedFormat = (uint)status.LatestTypedFormat,
        PendingEpoch = status.PendingEpoch ?? "",
        DroppedDraft = status.DroppedDraft is { } draft ? UnsafeByteOperations.UnsafeWrap(draft.ToArray()) : ByteString.Empty,
        UptimeMs = (ulong)status.Uptime.TotalMilliseconds,
        CpuSeconds = status.CpuSeconds,
        RssBytes = (ulong)status.RssBytes,
        OpsMembers = (uint)status.OpsMembers,
        CheckpointHeight = (ulong)status.Checkpoint.Number,
        OldestHeight = (ulong)status.Oldest.Number,
        BlocksFetched = (ulong)status.BlocksFetched,
        SnapshotsFetched = (ulong)status.SnapshotsFetched,
        EvidenceCount = (uint)status.EvidenceCount,
        DivergedAt = (ulong)(status.DivergedAt?.Number ?? 0),
        SlowValidators = { status.SlowValidators.Select(member => (uint)member.Index) },
        ValueHolders = { status.ValueHolders.Select(holder => (uint)holder.Index) },
        ValueHost = UnsafeByteOperations.UnsafeWrap(Convert.FromHexString(status.ValueHost ?? "")),
        ClockMs = (ulong)(status.Clock?.ToUnixTimeMilliseconds() ?? 0),
        CpuUserSeconds = status.Resources.CpuUserSeconds,
        RssPeakBytes = (ulong)status.Resources.RssPeakBytes,
        GcPauseUs = (ulong)status.Resources.GcPause.TotalMicroseconds,
        GcCount = (ulong)status.Resources.GcCount,
        AllocatedBytes = (ulong)status.Resources.AllocatedBytes,
        PeerBytesSent = (ulong)status.Resources.PeerBytesSent,
        PeerBytesReceived = (ulong)status.Resources.PeerBytesReceived,
        ClientBytesSent = (ulong)status.Resources.ClientBytesSent,
        ClientBytesReceived = (ulong)status.Resources.ClientBytesReceived,
        Flushes = (ulong)status.Resources.Flushes,
        Epoch = (ulong)status.Epoch.Number,
        OnlyFollows = !status.IsValidator,
        Floor = (ulong)(status.Floor?.Number ?? 0),
        Remembering = status.IsRemembering,
        Stopping = status.IsStopping,
        Condition = WireFindings.Condition(status),
        Findings = { status.Findings.Select(WireFindings.Encode) },
        Equivocators = { status.Equivocators.Select(culprit => (uint)culprit.Index) },
        HungKind = (uint)(status.Hung?.Kind ?? default),
        HungName = status.Hung?.Name ?? "",
        HungMember = status.Hung?.Member ?? "",
        HungHeight = (ulong)(status.Hung?.Height.Number ?? 0),
        HighestCertified = status.HighestCertified is { } certificate
            ? UnsafeByteOperations.UnsafeWrap(CertificateCodec.Encode(certificate))
            : ByteString.Empty,
    };

    /// <summary>Decodes an unverified status. Oversized numbers saturate.</summary>
    public static NodeStatus Status(ReplicaId replica, StatusReply reply) => new()
    {
        Replica = replica,
        View = new View(Number(reply.View)),
        Leader = new ReplicaId(Small(reply.Leader)),
        Committed = new Height(Number(reply.CommittedHeight)),
        Executed = new Height(Number(reply.ExecutedHeight)),
        LockedView = new View(Number(reply.LockedView)),
        HighQcView = new View(Number(reply.HighQcView)),
        PeersProven = Small(reply.PeersProven),
        PendingCommands = Number(reply.PendingCommands),
        Timeouts = Number(reply.Timeouts),
        Blocks = Number(reply.Blocks),
        CommandsExecuted = Number(reply.CommandsExecuted),
        Duplicates = Number(reply.Duplicates),
        StateDigest = Digest(reply.StateDigest),
        Version = IsVersion(reply.Version) ? reply.Version : "invalid",
        RulesVersion = reply.RulesVersion == 0 ? null : Small(reply.RulesVersion),
        LatestTypedFormat = Small(reply.LatestTypedFormat),
        PendingEpoch = reply.PendingEpoch.Length == 0 ? null : reply.PendingEpoch,
        DroppedDraft = Digest(reply.DroppedDraft),
        Uptime = Duration(reply.UptimeMs, TimeSpan.TicksPerMillisecond),
        CpuSeconds = reply.CpuSeconds,
        RssBytes = Number(reply.RssBytes),
        OpsMembers = Small(reply.OpsMembers),
        Checkpoint = Height(reply.CheckpointHeight),
        Oldest = Height(reply.OldestHeight),
        BlocksFetched = Number(reply.BlocksFetched),
        SnapshotsFetched = Number(reply.SnapshotsFetched),
        EvidenceCount = Small(reply.EvidenceCount),
        DivergedAt = reply.DivergedAt == 0 ? null : Height(reply.DivergedAt),
        SlowValidators = reply.SlowValidators.Count == 0 ? [] : [.. reply.SlowValidators.Take(Committee.MaxSize).Select(Replica)],
        ValueHolders = reply.ValueHolders.Count == 0 ? [] : [.. reply.ValueHolders.Take(NodeStatus.MaxValueHolders).Select(Replica)],
        ValueHost = Digest(reply.ValueHost)?.ToString(),
        Clock = reply.ClockMs == 0
            ? null
            : DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(Number(reply.ClockMs), DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())),
        Evidence = [.. reply.Evidence.Take(NodeStatus.MaxEvidence).Select(piece => piece.Memory)],
        Resources = new NodeResources
        {
            CpuUserSeconds = reply.CpuUserSeconds,
            RssPeakBytes = Number(reply.RssPeakBytes),
            GcPause = Duration(reply.GcPauseUs, TimeSpan.TicksPerMicrosecond),
            GcCount = Number(reply.GcCount),
            AllocatedBytes = Number(reply.AllocatedBytes),
            PeerBytesSent = Number(reply.PeerBytesSent),
            PeerBytesReceived = Number(reply.PeerBytesReceived),
            ClientBytesSent = Number(reply.ClientBytesSent),
            ClientBytesReceived = Number(reply.ClientBytesReceived),
            Flushes = Number(reply.Flushes),
        },
        Epoch = Epoch(reply.Epoch),
        IsValidator = !reply.OnlyFollows,
        Floor = reply.Floor == 0 ? null : new View(Number(reply.Floor)),
        IsRemembering = reply.Remembering,
        IsStopping = reply.Stopping,
        Findings = WireFindings.Decode(reply),
        Equivocators = reply.Equivocators.Count == 0 ? [] : [.. reply.Equivocators.Take(Committee.MaxSize).Select(Replica)],
        Hung = Hung(reply),
        HighestCertified = Certificate(reply.HighestCertified),
    };

    public static StateMachine.NamedRequest? Hung(StatusReply reply) => reply.HungKind == 0
        ? null
        : new((StateMachine.CallKind)Small(reply.HungKind), reply.HungName, reply.HungMember, Height(reply.HungHeight));

    public static Height Height(ulong number) => new(Number(number));

    public static Epoch Epoch(ulong number) => new(Number(number));

    /// <summary>Oversized numbers saturate to an id that no replica has.</summary>
    public static ReplicaId Replica(uint number) => new(Small(number));

    // People are shown the version, so it must not hold a message.
    private static bool IsVersion(string text) =>
        text.Length <= 48 && text.All(character => char.IsAsciiLetterOrDigit(character) || character is '.' or '-' or '+');

    private static QuorumCertificate? Certificate(ByteString bytes)
    {
        var encoded = bytes.Memory;
        return CertificateCodec.TryRead(ref encoded);
    }

    private static TimeSpan Duration(ulong value, long ticksEach) =>
        TimeSpan.FromTicks((long)Math.Min(value, (ulong)(long.MaxValue / 2 / ticksEach)) * ticksEach);

    private static long Number(ulong value) => (long)Math.Min(value, long.MaxValue);

    private static int Small(uint value) => (int)Math.Min(value, int.MaxValue);
}
