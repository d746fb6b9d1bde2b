using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Offline;

namespace HotStuff.CommandLine;

/// <summary>Tells a member what it has that a salvage gives up: in its remembered epochs, its copies and its replicas.</summary>
internal static class SalvageLosses
{
    public static async Task ReportAsync(
        ClientOptions chain, NextEpoch next, string[] paths, List<ReplicaId> replicas, CommandFiles files, CancellationToken cancellation)
    {
        var salvage = next.Configuration.Salvage!;
        using var copies = new OpenCopies(chain, files, cancellation) { Own = OwnKnowledge.RememberedWith(chain.Genesis) };
        copies.AddOwn(paths);
        var status = await AskAsync(chain, cancellation);
        if (status is not null && SalvageChoice.WhyNotOwnBlock(salvage, status, replicas) is { } other)
            throw new ProblemException(other);
        var (epoch, known) = (salvage.From.Statement.Epoch, status?.Epochs ?? EpochMemory.KnownTo(chain.Genesis));
        copies.Report(known.Find(epoch) is null
            ? [$"warning: epoch {epoch.Number} is unknown, so nothing of yours was compared with this salvage"]
            : copies.Own.Losses(chain.Genesis, known.UpTo(epoch), salvage.From, files.Progress, next.Configuration));
        if (status is not null)
            copies.Report(SalvageChoice.LossesOf(salvage, status, replicas));
    }

    // The machine with the key may have no network.
    private static async Task<ChainStatus?> AskAsync(ClientOptions chain, CancellationToken cancellation)
    {
        try
        {
            return await HotStuffClient.AskStatusAsync(
                chain with { WaitsForSlowQuorum = false }, includeDigest: false, CurrentReplicas.AnswerBound, cancellation: cancellation);
        }
        catch (HotStuffClientException)
        {
            return null;
        }
    }
}
