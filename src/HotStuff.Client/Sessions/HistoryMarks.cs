using Google.Protobuf;
using HotStuff.ClientProtocol;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Client.Sessions;

/// <summary>Names a replica's history in its Welcome. An epoch's number does not, because a restore may use the number again.</summary>
internal static class HistoryMarks
{
    // They must fit into Frame.MaxWelcomeBytes. A client that has lost more epochs asks again.
    private const int MaxShared = 8;

    /// <summary>The marks of the replica's current epoch, and of the last epochs whose numbers the client knows too.</summary>
    public static IEnumerable<HistoryMark> Of(EpochChain chain, Epoch current, Epoch knownToClient) => Enumerable.Range(0, MaxShared)
        .Select(back => Math.Min(current.Number, knownToClient.Number) - back).Append(current.Number).Where(epoch => epoch > 0).Distinct()
        .Select(epoch => new HistoryMark { Ended = (ulong)(epoch - 1), Digest = DigestOf(chain, new Epoch(epoch - 1)) });

    public static List<(Epoch Ended, Digest Mark)> In(Welcome? welcome) =>
        [.. (welcome?.History ?? []).Select(mark => (WireValues.Epoch(mark.Ended), WireValues.History(mark.Digest)))];

    private static ByteString DigestOf(EpochChain chain, Epoch ended) => WireValues.ToWire(HistoryClaim.MarkOf(chain, ended)!.Value);
}
