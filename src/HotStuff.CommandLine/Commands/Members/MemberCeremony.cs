using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Runs a member's part of the key ceremony that completes a <see cref="ChainOffer"/>.</summary>
/// <remarks>The private <paramref name="directory"/> holds the ceremony's state between rounds.</remarks>
internal sealed class MemberCeremony(string file, ChainOffer offer, Validator seat, string exchange, string directory)
{
    private readonly CeremonyRounds _rounds = new(seat.Replica, exchange, directory, offer.IsGenesis ? offer.Terms.Validators : null);

    /// <summary>Advances the ceremony. Returns the complete offer once it and the key file are written; null until then.</summary>
    public async Task<ChainOffer?> RunAsync(
        MemberKey own, string keyFile, IReadOnlyCollection<ReplicaId> leftOut, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var state = _rounds.Find();
        if (!offer.NeedsCeremony && state is null)
            return offer;
        state ??= Begin(own, keyFile);
        if (offer.NeedsCeremony)
            offer.CeremonyTerms.CheckAgainst(file, state.Terms);

        switch (await _rounds.RunAsync(state, leftOut, timeout, cancellationToken))
        {
            case CeremonyStep.Finish finish:
                var chain = ChainOffer.Of(file, finish.Genesis.Terms, offer.Founders);
                return End(chain, finish.Keys, keyFile, () => ConfigurationFile.Replace(file, chain.ToBytes()));
            case CeremonyStep.FinishEpoch finish:
                return End(ChainOffer.Of(finish.Next), finish.Keys, keyFile, () => finish.Next.Save(file));
            default:
                return null;
        }
    }

    private CeremonyState Begin(MemberKey own, string keyFile)
    {
        if (File.Exists(keyFile))
            throw ProblemException.Usage($"{keyFile} exists, and keys are never overwritten; delete it if its chain was abandoned");
        if (offer.CeremonyTerms.Next is { IsRefresh: true })
            throw ProblemException.Usage($"{file} refreshes the shares of the current replicas; use hotstuff keygen --distributed --epoch");
        return _rounds.Begin(() => CeremonyState.New(offer.CeremonyTerms, seat.Replica, seat.Address, own.IdentitySecret, null));
    }

    private ChainOffer End(ChainOffer complete, ReplicaKeys keys, string keyFile, Action save)
    {
        if (!File.Exists(keyFile))
            ReplicaKeyFile.Save(keyFile, keys.OfNewReplica());
        else if (!ReplicaKeyFile.Read(keyFile, keys.Chain, CeremonyTerms.Signatures).ShareSecret.AsSpan().SequenceEqual(keys.ShareSecret))
            throw ProblemException.Usage($"{keyFile} has other keys, which are never overwritten; move it away and run the command again");

        // A run that was interrupted, or another member who shares the file, may have completed it.
        if (ChainOffer.Load(file) is { NeedsCeremony: false } found)
        {
            if (found.Fingerprint != complete.Fingerprint)
                throw new ProblemException($"{file} is not the result of your key ceremony; restore the file that the ceremony began with");
        }
        else
        {
            save();
        }

        _rounds.End();
        return complete;
    }
}
