using System.Runtime.CompilerServices;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>
/// An epoch that follows from a genesis file, with the last handover that was verified as its end. Every <see cref="EpochChain"/> of a
/// loaded file shares these objects, so a process verifies the history once, however many connections, receipts and backups it handles.
/// Thread-safe.
/// </summary>
internal sealed class ProvenEpoch
{
    // Copies of a genesis with other handovers or addresses have the same terms.
    private static readonly ConditionalWeakTable<EpochTerms, ProvenEpoch> First = [];

    private volatile Tuple<Handover, ProvenEpoch>? _end;

    private ProvenEpoch(EpochConfiguration configuration) => Configuration = configuration;

    public EpochConfiguration Configuration { get; }

    public static ProvenEpoch Of(Genesis genesis) => First.GetValue(genesis.Terms, _ => new ProvenEpoch(EpochConfiguration.Of(genesis)));

    /// <summary>The next epoch; null unless the handover is signed, and encodes it as <see cref="NextEpoch.ToChange"/> does.</summary>
    public ProvenEpoch? After(Handover handover, Func<Handover, bool> isSigned)
    {
        var known = _end is { Item1: var last } end && last.End.Statement == handover.End.Statement
            && last.Change.Encoded.Span.SequenceEqual(handover.Change.Encoded.Span)
                ? end
                : null;
        // Replicas certify the same end with the signatures of different quorums.
        if (known?.Item1.End != handover.End && !isSigned(handover))
            return null;
        var next = known?.Item2 ?? Read(handover.Change);
        if (next is not null)
            _end = Tuple.Create(handover, next);
        return next;
    }

    private ProvenEpoch? Read(CommandBatch change) =>
        NextEpoch.TryRead(change)?.Configuration is { } next && next.Epoch == Configuration.Epoch.Next ? new ProvenEpoch(next) : null;
}
