using System.Collections.Immutable;
using System.ComponentModel;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>All known epochs since genesis, each certified by its predecessor's validators. Immutable.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EpochChain
{
    private readonly ImmutableArray<EpochConfiguration> _configurations;
    private readonly ImmutableArray<Handover> _handovers;

    private EpochChain(ImmutableArray<EpochConfiguration> configurations, ImmutableArray<Handover> handovers)
    {
        _configurations = configurations;
        _handovers = handovers;
    }

    /// <summary>The latest known epoch.</summary>
    public EpochConfiguration Latest => _configurations[^1];

    /// <summary>End certificate of the previous epoch; null in epoch 0.</summary>
    public EndCertificate? End => _handovers.IsEmpty ? null : _handovers[^1].End;

    /// <summary>Starts at epoch 0.</summary>
    public static EpochChain Of(Genesis genesis) => new([EpochConfiguration.Of(genesis)], []);

    /// <summary>Returns an epoch's configuration; null if unknown.</summary>
    public EpochConfiguration? Find(Epoch epoch) =>
        epoch.Number >= 0 && epoch.Number < _configurations.Length ? _configurations[(int)epoch.Number] : null;

    /// <summary>Truncates the chain after a known epoch.</summary>
    public EpochChain UpTo(Epoch epoch) => new(_configurations[..((int)epoch.Number + 1)], _handovers[..(int)epoch.Number]);

    /// <summary>Returns the handovers that ended the given epoch and later ones.</summary>
    public IEnumerable<Handover> Since(Epoch epoch) => _handovers.Skip((int)Math.Clamp(epoch.Number, 0, int.MaxValue));

    /// <summary>Verifies the latest epoch's handover and appends the next epoch; null if invalid.</summary>
    public EpochChain? Follow(Handover handover)
    {
        ArgumentNullException.ThrowIfNull(handover);
        return MessageVerifier.Create(Latest, End).Verify(new Unverified<EpochEnd>(new EpochEnd(default, handover))).Value is null
            ? null
            : Add(handover);
    }

    /// <summary>Appends a verified handover; null unless it encodes the next epoch as <see cref="NextEpoch.ToChange"/> does.</summary>
    internal EpochChain? Add(Handover handover) =>
        NextEpoch.TryRead(handover.Change) is { } next && next.Configuration.Epoch == Latest.Epoch.Next
            ? new EpochChain(_configurations.Add(next.Configuration), _handovers.Add(handover))
            : null;
}
