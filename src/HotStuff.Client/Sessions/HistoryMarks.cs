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
        .Select(epoch => new HistoryMark { Ended = (ulong)(epoch - 1), Digest = DigestOf(chain, new Epoch(epoch - 1))! });

    /// <summary>The first epoch that has another end according to the replica; null if there is none.</summary>
    public static Epoch? FirstDifference(EpochChain chain, Welcome welcome) => welcome.History
        .Where(mark => DigestOf(chain, WireValues.Epoch(mark.Ended)) is { } own && own != mark.Digest)
        .Min(mark => (Epoch?)WireValues.Epoch(mark.Ended));

    private static ByteString? DigestOf(EpochChain chain, Epoch ended) =>
        chain.History.EndOf(ended) is { } end ? WireValues.ToWire(Digest.Of(SignedBytes.End(chain.Latest.ChainId, end))) : null;
}
