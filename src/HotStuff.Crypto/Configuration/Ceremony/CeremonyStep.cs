using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>An operator's next step.</summary>
internal abstract record CeremonyStep
{
    private CeremonyStep()
    {
    }

    /// <summary>Roster digest, which operators compare out of band to detect tampering. Null until the roster is complete.</summary>
    public string? Session { get; init; }

    /// <summary>Dealers disqualified so far.</summary>
    public ImmutableArray<Disqualification> Disqualified { get; init; } = [];

    /// <summary>Record the message (<see cref="CeremonyState.With"/>), save the state, then publish.</summary>
    public sealed record Publish(CeremonyMessage Message) : CeremonyStep;

    /// <summary>Wait for other operators' messages.</summary>
    /// <param name="Round">The incomplete round.</param>
    /// <param name="For">The missing senders.</param>
    public sealed record Wait(CeremonyRound Round, ImmutableArray<ReplicaId> For) : CeremonyStep;

    /// <summary>The ceremony fails, unless the operators agree to exclude a replica.</summary>
    /// <param name="Reason">A one-line explanation.</param>
    public sealed record Fail(string Reason) : CeremonyStep;

    /// <summary>A quorum confirmed the keys.</summary>
    /// <param name="Genesis">The genesis, byte-identical for all operators.</param>
    /// <param name="Keys">This replica's keys.</param>
    public sealed record Finish(Genesis Genesis, ReplicaKeys Keys) : CeremonyStep;

    /// <summary>A quorum confirmed the next epoch's keys. The epoch is byte-identical for all operators, and still unapproved.</summary>
    internal sealed record FinishEpoch(NextEpoch Next, ReplicaKeys Keys) : CeremonyStep;
}

/// <summary>A disqualified dealer.</summary>
/// <param name="Dealer">The dealer.</param>
/// <param name="Reason">A short explanation.</param>
internal readonly record struct Disqualification(ReplicaId Dealer, string Reason)
{
    public override string ToString() => $"{Dealer}: {Reason}";
}
