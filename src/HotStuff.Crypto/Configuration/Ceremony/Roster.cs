using System.Collections.Immutable;
using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>All enrolments of a ceremony. Immutable.</summary>
internal sealed class Roster(string session, ImmutableArray<CeremonyBody.Enrolment> members)
{
    public CeremonyTerms Terms => members[0].Terms;

    public Committee Committee => Terms.Committee;

    /// <summary>SHA-256 over all enrolments, in hex. Tampering with any key or address changes it.</summary>
    public string Session => session;

    /// <summary>Enrolments in replica order.</summary>
    public ImmutableArray<CeremonyBody.Enrolment> Members => members;

    public CeremonyBody.Enrolment MemberOf(ReplicaId replica) => Members[Committee.PositionOf(replica)];

    /// <summary>The replica's evaluation point on the polynomials.</summary>
    public int ParticipantOf(ReplicaId replica) => Committee.PositionOf(replica) + 1;

    public Digest SessionDigest => new(Convert.FromHexString(Session));

    /// <summary>Requires a self-signed enrolment of <paramref name="from"/> on the agreed terms.</summary>
    public static void CheckOne(string source, CeremonyMessage message, ReplicaId from, CeremonyTerms agreed)
    {
        if (message.Body is not CeremonyBody.Enrolment enrolment
            || message.From != from || message.Session.Length > 0 || message.Seen.Length > 0)
            throw new ConfigurationProblemException($"{source}: the message is not the enrolment of {from}");
        if (!message.IsSignedWith(enrolment.IdentityKey))
            throw new ConfigurationProblemException($"{source}: the signature is not that of {from}");
        enrolment.Terms.CheckAgainst(source, agreed);
        if (agreed.Next?.Find(from) is { } known)
            CheckKnown(source, enrolment, known);
        if (!SealedShare.IsEncryptionKey(enrolment.EncryptionKey))
            throw ConfigurationProblemException.Of(
                source,
                "body.encryptionKey",
                $"\"{GivenText.Shown(enrolment.EncryptionKey)}\"",
                "an X25519 public key, 64 hexadecimal digits");
    }

    /// <summary>Requires the planned address and, for an existing replica, its identity key.</summary>
    private static void CheckKnown(string source, CeremonyBody.Enrolment enrolment, Validator known)
    {
        if (known.IdentityKey.Length > 0 && enrolment.IdentityKey != known.IdentityKey)
            throw ConfigurationProblemException.Of(
                source, "body.identityKey", enrolment.IdentityKey, $"{known.IdentityKey}, which {known.Replica} has on this chain");
        if (enrolment.Address != known.Address)
            throw ConfigurationProblemException.Of(source, "body.host", Shown(enrolment.Address), Shown(known.Address));

        static string Shown(ReplicaAddress address) => address.At(address.Ports.Consensus);
    }

    /// <summary>
    /// Builds the roster from all enrolments, which must be individually checked and in replica order. Rejects invalid or duplicate keys
    /// and endpoints.
    /// </summary>
    public static Roster Of(IReadOnlyList<CeremonyMessage> enrolments, Func<ReplicaId, string> sourceOf)
    {
        var members = enrolments.Select(message => (CeremonyBody.Enrolment)message.Body).ToImmutableArray();
        var keys = new Dictionary<string, string>(StringComparer.Ordinal);
        var endpoints = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (var i = 0; i < members.Length; i++)
        {
            var source = sourceOf(enrolments[i].From);
            GenesisRules.CheckIdentityKey(source, $"replicas[{i}].identityKey", members[i].IdentityKey, keys);
            GenesisRules.CheckAddress(source, $"replicas[{i}]", members[i].Address, endpoints);
        }

        var buffer = new byte[64 + (enrolments.Count * Digest.Size)];
        var writer = new CanonicalWriter(buffer);
        writer.Tag("hotstuff/keygen/session/1"u8);
        writer.Int32(enrolments.Count);
        foreach (var message in enrolments)
            writer.Bytes(Convert.FromHexString(message.Digest));
        return new Roster(Digest.Of(buffer.AsSpan(0, writer.Length)).ToString(), members);
    }

    public void Check(string source, CeremonyMessage message, CeremonyRound round, ReplicaId from)
    {
        if (message.Session != Session)
            throw ConfigurationProblemException.Of(
                source, "session", $"\"{GivenText.Shown(message.Session)}\"", $"{Session}, that of this roster");
        if (message.Round != round || message.From != from)
        {
            throw new ConfigurationProblemException(
                $"{source}: the message is {CeremonyMessageFile.Word(message.Round)} of {message.From}; "
                + $"allowed: {CeremonyMessageFile.Word(round)} of {from}");
        }

        if (!message.IsSignedWith(MemberOf(from).IdentityKey))
            throw new ConfigurationProblemException($"{source}: the signature is not that of {from}");
    }
}
