using Akka.Actor;
using HotStuff.Cluster.Gateway;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Cluster;

/// <summary>The dependencies of the <see cref="CryptoActor"/>. A <see cref="CurrentEpoch"/> replaces epoch and verifier.</summary>
internal sealed record CryptoSetup
{
    public required WireDecoder Decoder { get; init; }

    public required Epoch Epoch { get; init; }

    public required MessageVerifier Verifier { get; init; }

    /// <summary>Receives handshake messages.</summary>
    public required IActorRef Peers { get; init; }

    /// <summary>Receives catch-up requests and responses.</summary>
    public required IActorRef Sync { get; init; }

    /// <summary>Receives checkpoint shares and certificates.</summary>
    public required IActorRef Snapshots { get; init; }

    /// <summary>Receives block checksums.</summary>
    public required IActorRef Checksums { get; init; }

    /// <summary>Limits the batches that peers send.</summary>
    public required Accounts Accounts { get; init; }

    public required NodeCounters Counters { get; init; }

    /// <summary>Measures the work that each peer causes.</summary>
    public required TimeProvider Time { get; init; }
}
