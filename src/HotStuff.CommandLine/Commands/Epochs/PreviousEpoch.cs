using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>
/// The epoch that a draft would replace. It comes from the reviewer's genesis file and the certificates of later epochs, never from the
/// draft. An approval is valid only for the step from this epoch, so no quorum has to confirm that it is still the current one.
/// </summary>
/// <param name="Configuration">The epoch; null if it is unknown.</param>
/// <param name="WhyUnknown">The reason, in one line.</param>
internal sealed record PreviousEpoch(EpochConfiguration? Configuration, string WhyUnknown = "")
{
    /// <summary>The owners that the reviewer's genesis file names.</summary>
    public IReadOnlyList<UnverifiedMember> Founders { get; private init; } = [];

    /// <summary>Contacts the replicas only if neither the genesis file nor the file of a salvage proves the epoch.</summary>
    /// <exception cref="ProblemException">The draft cannot follow the epoch.</exception>
    public static async Task<PreviousEpoch> FindAsync(
        ClientOptions options, string file, NextEpoch next, CancellationToken cancellationToken)
    {
        if (next.Configuration.Salvage is not null)
            return new PreviousEpoch(VerifiedSalvage.Of(file, options.Genesis, next).Kept.Latest) { Founders = options.Genesis.Founders };
        var wanted = new Epoch(next.Configuration.Epoch.Number - 1);
        var previous = EpochConfiguration.Of(options.Genesis);
        if (wanted > Epoch.Genesis && previous.ChainId == next.Configuration.ChainId)
        {
            ChainStatus status;
            try
            {
                status = await HotStuffClient.AskStatusAsync(
                    options, includeDigest: false, CurrentReplicas.AnswerBound, cancellation: cancellationToken);
            }
            catch (HotStuffClientException problem)
            {
                return Unknown(wanted, problem.Message);
            }

            var proven = status.Epochs?.Find(wanted);
            if (proven is null && (status.WhyOutdated ?? status.WhyUnconfirmed) is { } doubt)
                return Unknown(wanted, status.Replicas.Any(replica => replica is not null) ? doubt : CurrentReplicas.NoAnswer().Message);
            // A draft for a distant epoch fails the check below. Its approval could be used after changes that nobody knows yet.
            previous = proven ?? status.Configuration;
        }

        return EpochRules.WhyNot(previous, next.Configuration) is { } wrong
            ? throw ProblemException.Usage($"{file}: {wrong}")
            : new PreviousEpoch(previous) { Founders = options.Genesis.Founders };
    }

    private static PreviousEpoch Unknown(Epoch epoch, string why) => new(null, $"epoch {epoch.Number} could not be verified: {why}");
}
