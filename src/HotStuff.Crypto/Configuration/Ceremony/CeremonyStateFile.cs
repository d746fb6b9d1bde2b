using System.Collections.Immutable;
using System.Text.Json.Nodes;

namespace HotStuff.Crypto;

/// <summary>
/// An operator's state as JSON, created with mode 0600. It holds secrets: keep it outside the exchange directory. It is obsolete after the
/// ceremony.
/// </summary>
internal static class CeremonyStateFile
{
    private const int FileVersion = 1;
    private const int MaxFileBytes = 2 * ExchangeDirectory.MaxFileBytes;

    /// <summary>Writes a new state file.</summary>
    /// <exception cref="ConfigurationProblemException">The file exists or is unwritable.</exception>
    public static void Create(string path, CeremonyState state) => ConfigurationFile.CreateSecret(path, Encode(state));

    /// <summary>Replaces a state file.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public static void Replace(string path, CeremonyState state) => ConfigurationFile.ReplaceSecret(path, Encode(state));

    /// <summary>Reads a state file.</summary>
    /// <exception cref="ConfigurationProblemException">The file is unreadable, malformed or, on Unix, not private.</exception>
    public static CeremonyState Load(string path)
    {
        var fields = JsonFields.LoadSecret(path, MaxFileBytes, FileVersion);
        var identity = fields.Secret("identitySecret", Ed25519Keys.SecretSize);
        var encryption = fields.Secret("encryptionSecret", SealedShare.KeySize);
        var published = fields.Objects("published", 1, Enum.GetValues<CeremonyRound>().Length).Select(CeremonyMessageFile.Decode).ToArray();
        if (published[0].Body is not CeremonyBody.Enrolment enrolment
            || !enrolment.Terms.Committee.Contains(published[0].From)
            || published.Select(message => message.Round).Distinct().Count() != published.Length)
        {
            throw fields.Problem("published", "something else", "messages of different rounds, an enrolment first");
        }

        var polynomial = fields.Secret("polynomial", enrolment.Terms.Coefficients * BlsSecretKey.Size);
        var currentShare = enrolment.Terms.Next is { IsRefresh: true } ? fields.Secret("presentShare", Ed25519Keys.SecretSize) : null;
        var leftOut = fields.Replicas("leftOut", enrolment.Terms.Replicas, enrolment.Terms.Committee.Validators.Last().Index);
        fields.NoOthers();
        return new CeremonyState(
            identity,
            encryption,
            polynomial,
            [.. leftOut],
            published.ToImmutableSortedDictionary(message => message.Round, message => message),
            currentShare);
    }

    private static byte[] Encode(CeremonyState state)
    {
        var json = new JsonObject
        {
            ["version"] = FileVersion,
            ["identitySecret"] = Convert.ToHexStringLower(state.IdentitySecret),
            ["encryptionSecret"] = Convert.ToHexStringLower(state.EncryptionSecret),
            ["polynomial"] = Convert.ToHexStringLower(state.PolynomialBytes),
            ["leftOut"] = new JsonArray([.. state.LeftOut.Select(replica => JsonValue.Create(replica.Index))]),
            ["published"] = new JsonArray([.. state.Published.Values.Select(CeremonyMessageFile.Encode)]),
        };
        if (state.CurrentShare is { } share)
            json["presentShare"] = Convert.ToHexStringLower(share);
        return GenesisFile.ToBytes(json);
    }
}
