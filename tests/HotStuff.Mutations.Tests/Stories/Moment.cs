using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Mutations.Tests;

/// <summary>The chain after a command, or at the start of an epoch. Equal moments of different stories are one object.</summary>
internal sealed class Moment(int id, string name, Moment? before, Block[] added, EpochChain epochs, QuorumCertificate certificate)
{
    private readonly string _text = before is null ? name : $"{before}/{name}";

    public int Id => id;

    public EpochChain Epochs => epochs;

    public QuorumCertificate Certificate => certificate;

    public Block Last => added[^1];

    public IEnumerable<Block> Blocks => before?.Blocks.Concat(added) ?? [];

    /// <summary>All moments from genesis to this one.</summary>
    public Moment[] Path => field ??= [.. before?.Path ?? [], this];

    public bool IsCommand => before is not null && !Last.IsOpening;

    /// <summary>Whether the founder is the only honest validator.</summary>
    public bool IsOfFounder => epochs.Latest.Committee.Size <= 2;

    public bool HasRevocation { get; init; }

    public bool Includes(Moment earlier) => Path.ElementAtOrDefault(earlier.Path.Length - 1) == earlier;

    public override string ToString() => _text;
}
