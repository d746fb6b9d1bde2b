using System.Collections.Concurrent;
using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>All known epochs since genesis, each certified by its predecessor's validators. Immutable.</summary>
internal sealed class EpochChain
{
    private readonly ImmutableList<ProvenEpoch> _epochs;
    private readonly ImmutableList<Handover> _handovers;
    private readonly ConcurrentDictionary<Epoch, MessageVerifier> _verifiers = new();

    private EpochChain(ImmutableList<ProvenEpoch> epochs, ImmutableList<Handover> handovers)
    {
        _epochs = epochs;
        _handovers = handovers;
        Latest = epochs[^1].Configuration;
        History = new ChainHistory(Latest.Epoch, VerifierOf, this);
    }

    /// <summary>The latest known epoch.</summary>
    public EpochConfiguration Latest { get; }

    /// <summary>Every epoch, oldest first.</summary>
    internal IEnumerable<EpochConfiguration> All => _epochs.Select(epoch => epoch.Configuration);

    /// <summary>End certificate of the previous epoch; null in epoch 0.</summary>
    public EndCertificate? End => _handovers.IsEmpty ? null : _handovers[^1].End;

    internal ChainHistory History { get; }

    /// <summary>Starts at epoch 0.</summary>
    public static EpochChain Of(Genesis genesis) => new([ProvenEpoch.Of(genesis)], []);

    /// <summary>Returns an epoch's configuration; null if unknown.</summary>
    public EpochConfiguration? Find(Epoch epoch) =>
        epoch.Number >= 0 && epoch.Number < _epochs.Count ? _epochs[(int)epoch.Number].Configuration : null;

    /// <summary>Truncates the chain after a known epoch.</summary>
    public EpochChain UpTo(Epoch epoch) =>
        epoch == Latest.Epoch ? this : new(_epochs.GetRange(0, (int)epoch.Number + 1), _handovers.GetRange(0, (int)epoch.Number));

    /// <summary>Returns the handovers that ended the given epoch and later ones.</summary>
    public IEnumerable<Handover> Since(Epoch epoch) => _handovers.Skip((int)Math.Clamp(epoch.Number, 0, int.MaxValue));

    /// <summary>Verifies the latest epoch's handover and appends the next epoch; null if invalid.</summary>
    public EpochChain? Follow(Handover handover)
    {
        return handover.End.Epoch == Latest.Epoch && _epochs[^1].After(handover, IsSigned) is { } next
            ? new EpochChain(_epochs.Add(next), _handovers.Add(handover))
            : null;
    }

    /// <summary>The epochs that a genesis file lists, which its reader trusts.</summary>
    /// <exception cref="ConfigurationProblemException">One is invalid.</exception>
    internal static EpochChain TrustedBy(Genesis genesis) => Of(genesis).Merge(genesis.Handovers, out var problem)
        ?? throw new ConfigurationProblemException($"the handovers in the genesis file are damaged: {problem}");

    /// <summary>Null unless the epoch is known to have ended.</summary>
    internal Handover? HandoverOf(Epoch ended) =>
        ended.Number >= 0 && ended.Number < _handovers.Count ? _handovers[(int)ended.Number] : null;

    /// <summary>The certificate that ended an epoch; null unless it is known.</summary>
    internal Verified<EndCertificate>? EndOf(Epoch ended) =>
        HandoverOf(ended) is { } handover ? VerifierOf(ended)!.Verify(new Unverified<EndCertificate>(handover.End)).Value : null;

    /// <summary>Adds the untrusted handovers that are new. Null and a problem if one is invalid, or is of another history.</summary>
    internal EpochChain? Merge(IEnumerable<Handover> handovers, out string problem)
    {
        var known = this;
        foreach (var handover in handovers)
        {
            if (known.HandoverOf(handover.End.Epoch)?.End.Statement == handover.End.Statement)
                continue;
            if (known.Follow(handover) is not { } longer)
            {
                problem = known.ConflictWith(handover)
                    ?? $"the end of epoch {handover.End.Epoch.Number} is not signed by a quorum of that epoch";
                return null;
            }

            known = longer;
        }

        problem = "";
        return known;
    }

    /// <summary>The first epoch that the two chains end differently; null if one of them continues the other.</summary>
    internal Epoch? ForkWith(EpochChain other) => other == this
        ? null
        : _handovers.Zip(other._handovers).FirstOrDefault(ends => ends.First.End.Statement != ends.Second.End.Statement).First?.End.Epoch;

    /// <summary>Describes the conflict if a quorum has signed a second end of an epoch; otherwise null.</summary>
    internal string? ConflictWith(Handover handover) =>
        History.EndOf(handover.End.Epoch) is { } known && handover.End.Statement is var other && other != known && IsSigned(handover)
            ? $"there are two conflicting histories: the keys of epoch {known.Epoch.Number} have signed its end both at height "
                + $"{known.Height.Number} (block {known.Closing}) and at height {other.Height.Number} (block {other.Closing}); "
                + "a restore has given one up, or retired keys have forged one"
            : null;

    internal bool IsSigned(Handover handover) =>
        VerifierOf(handover.End.Epoch)?.Verify(new Unverified<EpochEnd>(new EpochEnd(default, handover))).Value is not null;

#pragma warning disable RS0030 // Only ChainHistory gets these verifiers.
    private MessageVerifier? VerifierOf(Epoch epoch) => Find(epoch) is null
        ? null
        : _verifiers.GetOrAdd(epoch, known => MessageVerifier.Create(Find(known)!, HandoverOf(new Epoch(known.Number - 1))?.End));
#pragma warning restore RS0030
}
