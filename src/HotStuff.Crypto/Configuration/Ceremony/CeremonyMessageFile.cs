using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>
/// Strict, versioned JSON format of messages. Signatures cover a canonical re-encoding (fixed key order, no white space, no signature), so
/// file layout does not matter.
/// </summary>
internal static class CeremonyMessageFile
{
    private const int FileVersion = 1;

    private static ReadOnlySpan<byte> Tag => "hotstuff/keygen/1\n"u8;

    public static byte[] SignedBytes(CeremonyMessage message) => [.. Tag, .. Encoding.UTF8.GetBytes(Content(message).ToJsonString())];

    public static JsonObject Encode(CeremonyMessage message)
    {
        var json = Content(message);
        json["signature"] = message.Signature;
        return json;
    }

    public static CeremonyMessage Decode(string file, ReadOnlyMemory<byte> content) =>
        Decode(JsonFields.Parse(file, content, FileKind.CeremonyMessage));

    public static CeremonyMessage Decode(JsonFields fields)
    {
        fields.Integer("version", FileVersion, FileVersion);
        var word = fields.Text("round");
        var round = Enum.GetValues<CeremonyRound>().Select(known => (CeremonyRound?)known)
            .FirstOrDefault(known => Word(known!.Value) == word)
            ?? throw fields.Problem(
                "round", $"\"{GivenText.Shown(word)}\"", string.Join(", ", Enum.GetValues<CeremonyRound>().Select(Word)));
        var session = fields.Text("session");
        var from = new ReplicaId(fields.Integer("replica", 0, EpochRules.MaxReplica));
        var seen = fields.Texts("seen", CeremonyTerms.MaxReplicas);
        var body = DecodeBody(round, fields.Object("body"));
        var signature = fields.Text("signature");
        fields.NoOthers();
        return new CeremonyMessage(session, from, [.. seen], body, signature);
    }

    public static string Word(CeremonyRound round) => round.ToString().ToLowerInvariant();

    private static JsonObject Content(CeremonyMessage message) => new()
    {
        ["version"] = FileVersion,
        ["round"] = Word(message.Round),
        ["session"] = message.Session,
        ["replica"] = message.From.Index,
        ["seen"] = GenesisFile.Texts(message.Seen),
        ["body"] = Encode(message.Body),
    };

    private static JsonObject Encode(CeremonyBody body) => body switch
    {
        CeremonyBody.Enrolment enrolment => Encode(enrolment),
        CeremonyBody.Commitment commitment => new JsonObject { ["hash"] = commitment.Hash },
        CeremonyBody.Deal deal => new JsonObject
        {
            ["commitments"] = GenesisFile.Texts(deal.Commitments),
            ["proof"] = deal.Proof,
            ["shares"] = GenesisFile.Texts(deal.Shares),
        },
        CeremonyBody.Complaints complaints => new JsonObject { ["against"] = Replicas(complaints.Against) },
        CeremonyBody.Justification justification => new JsonObject
        {
            ["shares"] = new JsonArray(
                [.. justification.Shares.Select(share => new JsonObject { ["replica"] = share.Receiver.Index, ["share"] = share.Share })]),
        },
        CeremonyBody.Confirmation confirmation => new JsonObject
        {
            ["genesis"] = confirmation.Genesis,
            ["qualified"] = Replicas(confirmation.Qualified),
            ["share"] = confirmation.Share,
        },
    };

    private static JsonObject Encode(CeremonyBody.Enrolment enrolment)
    {
        var json = new JsonObject
        {
            ["chain"] = enrolment.Terms.Chain,
            ["replicas"] = enrolment.Terms.Replicas,
            ["protocol"] = enrolment.Terms.Protocol,
            ["leaders"] = enrolment.Terms.Leaders,
            ["limits"] = GenesisFile.Encode(enrolment.Terms.Limits),
            ["identityKey"] = enrolment.IdentityKey,
            ["encryptionKey"] = enrolment.EncryptionKey,
        };
        GenesisFile.AddChoices(json, enrolment.Terms.Limits);
        if (enrolment.Terms.FirstVersion > 1)
            json[GenesisFile.StateMachineVersion] = enrolment.Terms.FirstVersion;
        GenesisFile.AddAddress(json, enrolment.Address);
        if (enrolment.Terms.Next is { } next)
            json["next"] = next.Encode();
        return json;
    }

    private static CeremonyBody DecodeBody(CeremonyRound round, JsonFields fields)
    {
        CeremonyBody body = round switch
        {
            CeremonyRound.Roster => DecodeEnrolment(fields),
            CeremonyRound.Commit => new CeremonyBody.Commitment(fields.Text("hash")),
            CeremonyRound.Deal => new CeremonyBody.Deal(
                [.. fields.Texts("commitments", CeremonyTerms.MaxReplicas)],
                fields.Text("proof"),
                [.. fields.Texts("shares", CeremonyTerms.MaxReplicas)]),
            CeremonyRound.Complain => new CeremonyBody.Complaints(
                [.. fields.Replicas("against", CeremonyTerms.MaxReplicas, EpochRules.MaxReplica)]),
            CeremonyRound.Justify => new CeremonyBody.Justification(
                [.. fields.Objects("shares", 0, CeremonyTerms.MaxReplicas).Select(DecodeShare)]),
            CeremonyRound.Confirm => new CeremonyBody.Confirmation(
                fields.Text("genesis"),
                [.. fields.Replicas("qualified", CeremonyTerms.MaxReplicas, EpochRules.MaxReplica)],
                fields.Text("share")),
            _ => throw new ArgumentOutOfRangeException(nameof(round)),
        };
        fields.NoOthers();
        return body;
    }

    private static CeremonyBody.Enrolment DecodeEnrolment(JsonFields fields)
    {
        var terms = new CeremonyTerms(
            fields.Text("chain"), fields.Integer("replicas", 1, CeremonyTerms.MaxReplicas), fields.Text("protocol"), fields.Text("leaders"),
            GenesisFile.DecodeLimits(fields))
        {
            FirstVersion = GenesisFile.DecodeVersion(fields),
        };
        var identityKey = fields.Text("identityKey").ToLowerInvariant();
        var encryptionKey = fields.Text("encryptionKey").ToLowerInvariant();
        var address = GenesisFile.DecodeAddress(fields);
        var next = fields.OptionalObject("next") is { } plan ? EpochPlan.Decode(plan) : null;
        return new CeremonyBody.Enrolment(terms with { Next = next }, address, identityKey, encryptionKey);
    }

    private static RevealedShare DecodeShare(JsonFields fields)
    {
        var share = new RevealedShare(new ReplicaId(fields.Integer("replica", 0, EpochRules.MaxReplica)), fields.Text("share"));
        fields.NoOthers();
        return share;
    }

    private static JsonArray Replicas(IEnumerable<ReplicaId> replicas) =>
        new([.. replicas.Select(replica => JsonValue.Create(replica.Index))]);
}
