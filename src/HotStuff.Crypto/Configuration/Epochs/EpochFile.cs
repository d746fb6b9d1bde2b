using System.Text.Json;
using System.Text.Json.Nodes;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>Strict, versioned, canonical JSON format of epoch files and epoch change commands.</summary>
internal static class EpochFile
{
    // One approval per validator of the current epoch and of the next.
    private const int MaxApprovals = 2 * Committee.MaxSize;

    // The size of {"replica":1000000,"signature":"..."} plus a comma.
    private const int ApprovalBytes = 40 + (2 * Ed25519PublicKeys.SignatureSize);

    /// <summary>Default file name of a draft.</summary>
    public static string NameOf(Epoch epoch) => $"epoch-{epoch.Number}.json";

    /// <summary>Refuses to overwrite a draft, which may have approvals.</summary>
    public static void RequireNew(string path)
    {
        if (File.Exists(path))
            throw new ConfigurationProblemException(
                $"{path}: the file already exists; remove it if its change was abandoned, or choose another file with --out");
    }

    /// <summary>The canonical bytes. Operators compare and approve their digest.</summary>
    public static byte[] Canonical(EpochTerms terms) => JsonSerializer.SerializeToUtf8Bytes(GenesisFile.Encode(terms));

    /// <summary>Size of a change approved by all its validators.</summary>
    public static long EncodedBytes(EpochTerms terms) => Canonical(terms).Length + ((long)terms.Validators.Length * ApprovalBytes);

    public static byte[] Encode(NextEpoch next, bool indented)
    {
        var json = GenesisFile.Encode(next.Configuration.Terms);
        json["approvals"] = EncodeShares(next.Approvals);
        if (!indented)
            return JsonSerializer.SerializeToUtf8Bytes(json);
        if (next.End is { } end)
            json["end"] = end.Encode();
        return GenesisFile.ToBytes(json);
    }

    public static JsonArray EncodeShares(IEnumerable<SignatureShare> shares) => new([.. shares.Select(share => (JsonNode)new JsonObject
    {
        ["replica"] = share.Signer.Index,
        ["signature"] = Convert.ToHexStringLower(share.Signature.Bytes.Span),
    })]);

    public static NextEpoch Decode(string file, ReadOnlyMemory<byte> content, Func<EpochTerms, EpochConfiguration>? validate = null)
    {
        var fields = JsonFields.Parse(file, content, FileKind.Epoch);
        var terms = DecodeTerms(fields);
        if (terms.Validators.All(validator => validator.ShareKey.Length == 0))
            throw new ConfigurationProblemException(
                $"{file}: the share keys have not been generated yet; run hotstuff keygen --distributed --epoch {Path.GetFileName(file)}");
        var end = terms.Salvage is not null && fields.OptionalObject("end") is { } given ? UnverifiedEnd.Decode(given) : null;
        var approvals = DecodeApprovals(fields);
        var configuration = validate is null ? EpochConfiguration.Create(file, terms) : validate(terms);
        return new NextEpoch(configuration, [.. approvals.OrderBy(approval => approval.Signer)]) { End = end };
    }

    /// <summary>Decodes the terms without validating them.</summary>
    public static EpochTerms DecodeTerms(JsonFields fields) => DecodeTerms(fields, GenesisFile.DecodeTerms(fields, EpochRules.MaxReplica));

    private static EpochTerms DecodeTerms(JsonFields fields, EpochTerms common) => (common with
    {
        Limits = common.Limits with
        {
            History = fields.Has("history") ? fields.Integer("history", 1, int.MaxValue) : 0,
            HistoryId = fields.Has("historyId") ? new Digest(fields.Bytes("historyId", Digest.Size)) : default,
            Revoked = new(fields.Has("revoked") ? fields.Objects("revoked", 1, RevocationList.MaxCount).Select(DecodeRevocation) : []),
        },
        ChainId = new ChainId(new Digest(fields.Bytes("chainId", Digest.Size))),
        Epoch = new Epoch(fields.Integer("epoch", 1, int.MaxValue)),
        StateMachineVersion = fields.Integer("stateMachineVersion", 1, int.MaxValue),
        NextReplica = fields.Integer("nextReplica", 1, EpochRules.MaxReplica + 1),
        Salvage = DecodeSalvage(fields),
        Observers = fields.Has("observers")
            ? [.. fields.Objects("observers", 1, ObserverNodes.Max).Select(one => GenesisFile.DecodeValidator(one, EpochRules.MaxReplica))]
            : [],
        MemberFiles = fields.Has("memberFiles")
            ? [.. fields.Objects("memberFiles", 1, OwnersFormat.MaxOwners).Select(UnverifiedMember.Decode)]
            : [],
        Vouched = fields.Has("vouched") ? [.. fields.Texts("vouched", OwnersFormat.MaxOwners)] : [],
    }).Normalized();

    public static JsonNode EncodeRevocation(Revocation revocation) => revocation.Authority is { } authority
        ? new JsonObject { ["key"] = revocation.Key, ["authority"] = authority }
        : new JsonObject { ["key"] = revocation.Key };

    private static Revocation DecodeRevocation(JsonFields fields)
    {
        var revocation = new Revocation(Key("key"), fields.Has("authority") ? Key("authority") : null);
        fields.NoOthers();
        return revocation;

        string Key(string name) => Convert.ToHexStringLower(fields.Bytes(name, BatchProof.KeySize));
    }

    private static Salvage? DecodeSalvage(JsonFields fields)
    {
        if (fields.OptionalText("salvage") is not { } text)
            return null;
        ReadOnlyMemory<byte> encoded = Hexadecimal.TryRead(text, text.Length / 2);
        return Salvage.TryRead(ref encoded) is { } salvage && encoded.IsEmpty
            ? salvage
            : throw fields.Problem("salvage", $"\"{GivenText.Shown(text)}\"", "what hotstuff epoch salvage writes");
    }

    /// <summary>Decodes the approvals, which are the file's last JSON key, without verifying the signatures.</summary>
    public static List<SignatureShare> DecodeApprovals(JsonFields fields)
    {
        var approvals = fields.Objects("approvals", 0, MaxApprovals).Select(DecodeApproval).ToList();
        fields.NoOthers();
        return approvals;
    }

    private static SignatureShare DecodeApproval(JsonFields fields)
    {
        var replica = fields.Integer("replica", 0, EpochRules.MaxReplica);
        var signature = fields.Bytes("signature", Ed25519PublicKeys.SignatureSize);
        fields.NoOthers();
        return new SignatureShare(new ReplicaId(replica), new Signature(signature));
    }
}
