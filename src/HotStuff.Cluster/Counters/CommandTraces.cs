using System.Buffers.Binary;
using System.Diagnostics;
using System.Security.Cryptography;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>Traces a sample of batches from gateway to reply, in the ActivitySource <c>HotStuff</c>. Thread-safe.</summary>
/// <remarks>
/// The trace id is a hash of the client and the batch's first sequence number, and it decides sampling. So all replicas trace the same
/// commands, and a collector can join their spans without context propagation. A client can choose numbers that are sampled, so the spans
/// per second are limited too.
/// </remarks>
internal sealed class CommandTraces
{
    /// <summary>The name of the ActivitySource.</summary>
    public const string SourceName = Tracing.SourceName;

    private readonly UInt128 _bound;
    private readonly string _replica;
    private readonly TimeProvider _time;
    private readonly WindowBudget<CommandTraces> _budget;

    private CommandTraces(TracesSettings settings, ReplicaId replica, TimeProvider time)
    {
        _bound = (UInt128)(settings.Sample * Math.Pow(2, 64));
        _replica = replica.ToString();
        _time = time;
        _budget = new(settings.MaxSpansPerSecond, TimeSpan.FromSeconds(1), time);
        OfClients = new ClientTraces(settings.MaxSpansPerSecond, replica, time);
    }

    /// <summary>The traces that clients have begun, which have a budget of their own.</summary>
    internal ClientTraces OfClients { get; }

    private static ActivitySource Source => Tracing.Source;

    private DateTimeOffset Now => _time.GetUtcNow();

    internal static CommandTraces? Create(TracesSettings settings, ReplicaId replica, TimeProvider time) =>
        settings.Enabled ? new CommandTraces(settings, replica, time) : null;

    /// <summary>The trace id of a client batch, equal on all replicas.</summary>
    public static ActivityTraceId TraceIdOf(ClientId client, long firstSequence)
    {
        Span<byte> bytes = stackalloc byte[16 + ClientId.Size + 8];
        "hotstuff/trace/1"u8.CopyTo(bytes);
        BinaryPrimitives.WriteUInt128BigEndian(bytes[16..], client.Value);
        BinaryPrimitives.WriteInt64BigEndian(bytes[(16 + ClientId.Size)..], firstSequence);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(bytes, hash);
        return ActivityTraceId.CreateFromBytes(hash[..16]);
    }

    /// <summary>
    /// A client's name in spans: the first 16 hexadecimal digits of the SHA-256 of its id. Without signed commands, the id itself would
    /// allow impersonation.
    /// </summary>
    public static string NameOf(ClientId client)
    {
        Span<byte> bytes = stackalloc byte[ClientId.Size];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, client.Value);
        return Digest.Of(bytes).ToString()[..16];
    }

    /// <summary>Records the span from arrival at the gateway to the result.</summary>
    internal void Received(CommandBatch batch, TimeSpan ago) =>
        Span("received", ActivityKind.Server, batch.Client, batch.FirstSequence, batch.Count, Now - ago, block: null);

    internal void Proposed(Block block) => Each("proposed", ActivityKind.Producer, block, Now);

    internal void Executed(Block block, TimeSpan ago) => Each("executed", ActivityKind.Consumer, block, Now - ago);

    internal void Replied(IReadOnlyList<BatchResults> replies)
    {
        if (!Source.HasListeners())
            return;
        foreach (var results in replies)
            Span("replied", ActivityKind.Server, results.Client, results.FirstSequence, results.Count, Now, block: null);
    }

    private void Each(string name, ActivityKind kind, Block block, DateTimeOffset start)
    {
        if (!Source.HasListeners())
            return;
        foreach (var batch in block.Batches)
            Span(name, kind, batch.Client, batch.FirstSequence, batch.Count, start, block);
    }

    private void Span(string name, ActivityKind kind, ClientId client, long firstSequence, int count, DateTimeOffset start, Block? block)
    {
        if (!Source.HasListeners())
            return;
        var id = TraceIdOf(client, firstSequence);
        if (!IsSampled(id) || !_budget.TrySpend(this, share: long.MaxValue))
            return;
        // No replica knows the others' span ids, so all spans are roots.
        var context = new ActivityContext(id, default, ActivityTraceFlags.Recorded, isRemote: true);
        using var span = Source.StartActivity(kind, context, startTime: start, name: name);
        if (span is null)
            return;
        span.SetAttribute("replica", _replica).SetAttribute("client", NameOf(client))
            .SetAttribute("sequence", firstSequence).SetAttribute("commands", count);
        if (block is not null)
        {
            span.SetAttribute("view", block.View.Number).SetAttribute("height", block.Height.Number)
                .SetAttribute("block", block.Id.Hash.ToString());
        }

        span.SetEndTime(Now.UtcDateTime);
    }

    private bool IsSampled(ActivityTraceId id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.CopyTo(bytes);
        return BinaryPrimitives.ReadUInt64BigEndian(bytes[8..]) < _bound;
    }
}
