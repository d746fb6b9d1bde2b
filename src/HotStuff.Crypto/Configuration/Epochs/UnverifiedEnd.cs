using System.Collections.Immutable;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>The key <c>end</c> in the file of a salvage. <c>VerifiedSalvage</c> checks it.</summary>
/// <param name="Handovers">The earlier epochs, which no running replica can prove.</param>
/// <param name="Height">The height of the last block that is kept.</param>
/// <param name="Time">Its time, if it has one.</param>
/// <param name="Shares">The members' signatures of the epoch's end.</param>
internal sealed record UnverifiedEnd(
    ImmutableArray<Handover> Handovers, Height Height, DateTimeOffset? Time, ImmutableArray<SignatureShare> Shares)
{
    public static UnverifiedEnd Decode(JsonFields fields)
    {
        var milliseconds = fields.Has("time") ? fields.Long("time", 0) : (long?)null;
        if (milliseconds > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            throw fields.Problem("time", $"{milliseconds}", "the time of a block");
        var end = new UnverifiedEnd(
            HandoverList.Decode(fields),
            new Height(fields.Long("height", 0)),
            milliseconds is { } time ? DateTimeOffset.FromUnixTimeMilliseconds(time) : null,
            [.. fields.Objects("signatures", 0, Committee.MaxSize).Select(DecodeShare)]);
        fields.NoOthers();
        return end;
    }

    public JsonObject Encode()
    {
        var json = new JsonObject { ["height"] = Height.Number };
        if (Time is { } time)
            json["time"] = time.ToUnixTimeMilliseconds();
        json["signatures"] = EpochFile.EncodeShares(Shares);
        json[HandoverList.Key] = HandoverList.Encode(Handovers);
        return json;
    }

    private static SignatureShare DecodeShare(JsonFields fields)
    {
        var (replica, signature) = (fields.Integer("replica", 0, EpochRules.MaxReplica), fields.Bytes("signature"));
        fields.NoOthers();
        return signature.Length <= Signature.MaxSize
            ? new SignatureShare(new ReplicaId(replica), new Signature(signature))
            : throw fields.Problem("signature", $"{signature.Length} bytes long", "a signature");
    }
}
