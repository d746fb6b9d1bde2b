using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The parts of an <see cref="EpochConfiguration"/>, not checked yet.</summary>
internal sealed record EpochTerms
{
    public required string Chain { get; init; }

    public required ChainId ChainId { get; init; }

    public required Epoch Epoch { get; init; }

    public required string Protocol { get; init; }

    public required string Leaders { get; init; }

    public required string Signatures { get; init; }

    public required ProtocolLimits Limits { get; init; }

    public required int StateMachineVersion { get; init; }

    public required int NextReplica { get; init; }

    public required ImmutableArray<Validator> Validators { get; init; }

    public required ImmutableArray<string> Commitments { get; init; }

    public Salvage? Salvage { get; init; }
}
