using System.Security.Cryptography;
using HotStuff.Consensus;

namespace HotStuff.StateMachine;

/// <summary>
/// Metadata of a command, identical on all replicas. See
/// <see cref="IStateMachine.Apply(in CommandContext, ReadOnlySpan{byte}, System.Buffers.IBufferWriter{byte})"/>.
/// </summary>
public readonly record struct CommandContext
{
    // The version minus 1, so that the default context has version 1.
    private readonly int _raised;

    /// <summary>The block that orders the command.</summary>
    public BlockId Block { get; init; }

    /// <summary>The height of that block.</summary>
    public Height Height { get; init; }

    /// <summary>The command's zero-based position in the block.</summary>
    public int Position { get; init; }

    /// <summary>The submitting session. It is authenticated only on chains with signed commands.</summary>
    public ClientId Client { get; init; }

    /// <summary>The client's rights on chains with authorities; otherwise null.</summary>
    public ClientGrant? Grant { get; init; }

    /// <summary>The active version of the state machine's rules, at least 1 (<see cref="IStateMachine.LatestVersion"/>).</summary>
    public int Version
    {
        get => _raised + 1;
        init => _raised = value - 1;
    }

    /// <summary>When the block was proposed; null on chains with unsigned commands.</summary>
    /// <remarks>
    /// The time never decreases, and is never more than <see cref="ReplicaOptions.ClockTolerance"/> ahead of all honest clocks. A proposer
    /// that lies can make it lag: by 30 seconds with the default settings and <see cref="ProtocolLimits.TypedFormat"/> 2. The manual's
    /// section "Block time" has the exact bounds.
    /// </remarks>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The owners that have an authority in the current epoch, sorted by name; empty on chains without authorities.</summary>
    public IReadOnlyList<ChainOwner> ListOwners() => (EpochOwners ?? EpochOwners.None).Current;

    internal EpochOwners? EpochOwners { get; init; }

    /// <summary>The epoch's <see cref="ProtocolLimits.TypedFormat"/>.</summary>
    internal int TypedFormat { get; init; }

    /// <inheritdoc cref="QueryContext.UsersHaveMembers"/>
    internal bool UsersHaveMembers { get; init; }

    /// <inheritdoc cref="ProtocolLimits.SessionMark"/>
    internal ulong HistoryMark { get; init; }

    /// <summary>See <see cref="ChainFormat.BeginsVersionsInSteps"/>. False for a chain in memory, where no host adds the blocks.</summary>
    internal bool BeginsVersionsInSteps { get; init; }

    /// <summary>The epoch's <see cref="ProtocolLimits.StorageQuota"/>.</summary>
    internal long? StorageQuota { get; init; }

    /// <summary>The epoch's <see cref="ProtocolLimits.ResponseQuota"/>.</summary>
    internal long? ResponseQuota { get; init; }

    /// <summary>Fills a span with pseudorandom bytes, identical on all replicas and for every call by this command.</summary>
    /// <remarks>The bytes derive from the block's digest, so the leader can bias them. Never use them for keys or secrets.</remarks>
    public void FillRandom(Span<byte> destination)
    {
        // Uses a counter instead of HKDF, whose output is limited to 255 digests.
        Span<byte> seed = stackalloc byte[1 + 17 + Digest.Size + 4 + 4];
        Span<byte> next = stackalloc byte[Digest.Size];
        for (var i = 0; !destination.IsEmpty; i++)
        {
            var writer = new CanonicalWriter(seed);
            writer.Tag("hotstuff/random/1"u8);
            writer.Digest(Block.Hash);
            writer.Int32(Position);
            writer.Int32(i);
            SHA256.HashData(seed[..writer.Length], next);
            var length = Math.Min(next.Length, destination.Length);
            next[..length].CopyTo(destination);
            destination = destination[length..];
        }
    }
}
