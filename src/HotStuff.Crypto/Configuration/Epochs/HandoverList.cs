using System.Collections.Immutable;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The key <c>handovers</c> of receipts, proofs and genesis files: the end of each epoch, in hexadecimal.</summary>
internal static class HandoverList
{
    public const string Key = "handovers";

    private const int MaxItems = 1024 * 1024;

    public static JsonArray Encode(IEnumerable<Handover> handovers) =>
        GenesisFile.Texts(handovers.Select(handover => Convert.ToHexStringLower(HandoverCodec.Encode(handover))));

    /// <summary>Reads handovers without verifying them.</summary>
    public static ImmutableArray<Handover> Decode(JsonFields fields) =>
    [
        .. fields.Texts(Key, MaxItems).Select((text, i) =>
            Hexadecimal.TryRead(text, text.Length / 2) is { } encoded && HandoverCodec.TryDecode(encoded) is { } handover
                ? handover
                : throw fields.Problem($"{Key}[{i}]", $"\"{GivenText.Shown(text)}\"", "the end of an epoch")),
    ];
}
