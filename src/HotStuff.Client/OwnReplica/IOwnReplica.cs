using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Client;

/// <summary>The replica in a client's own process. It answers queries without the network. Thread-safe.</summary>
internal interface IOwnReplica
{
    /// <summary>Whether the last epoch that lists the replica has it as an observer.</summary>
    bool IsObserver { get; }

    /// <summary>The height of the last block executed.</summary>
    Height Height { get; }

    EpochChain Epochs { get; }

    /// <summary>An observer is queried as itself, unless it is that of a member without a vote. Others check the grant as usual.</summary>
    ClientGrant? CallerFor(ClientGrant? grant);

    /// <summary>Why no query gets an answer now; null if queries run.</summary>
    string? WhyUnreadable(ClientGrant? grant);

    /// <summary>Waits until the replica has a state of at least that height.</summary>
    /// <exception cref="HotStuffClientException">The replica cannot answer.</exception>
    Task WhenReadableAsync(Height atLeast, ClientGrant? grant, CancellationToken cancellation);

    /// <summary>Waits until the replica has a state of at least that height, and queries it.</summary>
    /// <exception cref="HotStuffClientException">The replica cannot answer, or the query was denied or has failed.</exception>
    Task<OwnAnswer> QueryAsync(ReadOnlyMemory<byte> query, Height atLeast, ClientGrant? grant, CancellationToken cancellation);
}

/// <summary>An answer for which only the client's own replica vouches.</summary>
/// <param name="Result">The state machine's answer.</param>
/// <param name="Height">The last block of the queried state.</param>
/// <param name="Time">That block's time; null before the first block, and on chains without time.</param>
/// <param name="IsFollowing">Whether the replica is ready: it is connected to the validators, and has caught up.</param>
internal sealed record OwnAnswer(ReadOnlyMemory<byte> Result, Height Height, DateTimeOffset? Time, bool IsFollowing);
