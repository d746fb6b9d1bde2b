using System.Text;
using Net.Pkcs11Interop.Common;
using Net.Pkcs11Interop.HighLevelAPI;

namespace HotStuff.CommandLine;

/// <summary>Generates and finds Ed25519 keys in a token, and checks that their secrets cannot be read.</summary>
internal static class Pkcs11Keys
{
    // CKM_EC_EDWARDS_KEY_PAIR_GEN of PKCS#11 3.0, which Pkcs11Interop lacks.
    private const CKM GenerateEdwards = (CKM)0x1055;

    // The standard allows both forms. A NetHSM knows only the OID, and a YubiHSM only the name.
    private static readonly byte[] CurveOid = [0x06, 0x03, 0x2b, 0x65, 0x70];
    private static readonly byte[] CurveName = [0x13, 0x0c, .. "edwards25519"u8];

    /// <summary>Returns the public key.</summary>
    public static byte[] Generate(Pkcs11Token token, byte[] id)
    {
        try
        {
            return token.Write(session =>
            {
                var (publicKey, privateKey) = GeneratePair(session, id);
                return Has(session, privateKey, CKA.CKA_ALWAYS_SENSITIVE) && Has(session, privateKey, CKA.CKA_NEVER_EXTRACTABLE)
                    ? PointOf(session, publicKey) ?? throw new HsmException(token.Label, "it generated a key that is not an Ed25519 key")
                    : throw new HsmException(
                        token.Label, "it generated a key that can be exported, so the key is not used; check the token's policy");
            });
        }
        catch (Pkcs11Exception e) when (e.Method == "C_GenerateKeyPair")
        {
            throw new HsmException(
                token.Label,
                $"{e.Method} failed with {e.RV}; check the device and your rights, or adopt keys from the vendor's tool (see --help)",
                e);
        }
    }

    public static (byte[] Id, byte[] PublicKey) Adopt(Pkcs11Token token, string label) => token.Read(session =>
    {
        var found = Find(session, CKO.CKO_PRIVATE_KEY, CKA.CKA_LABEL, Encoding.UTF8.GetBytes(label));
        if (found is not [var key])
            throw new HsmException(token.Label, $"it has {found.Count} private keys with the label '{label}'; allowed: exactly one");
        if (!Has(session, key, CKA.CKA_ALWAYS_SENSITIVE))
            throw Unfit("was imported or has been readable, so copies may exist; generate a sensitive key in the token");
        if (BytesOf(session, key, CKA.CKA_ID) is not { Length: > 0 and <= HsmKey.MaxIdSize } id
            || Find(session, CKO.CKO_PRIVATE_KEY, CKA.CKA_ID, id).Count != 1)
        {
            throw Unfit($"needs an id of 1 to {HsmKey.MaxIdSize} bytes that no other private key has");
        }

        var point = Find(session, CKO.CKO_PUBLIC_KEY, CKA.CKA_ID, id) is [var publicKey]
            ? PointOf(session, publicKey) ?? throw Unfit("is not an Ed25519 key")
            : throw Unfit("needs exactly one public key with the same id");
        // Allowed, because a YubiHSM backs up only such keys.
        if (!Has(session, key, CKA.CKA_NEVER_EXTRACTABLE))
            Console.Error.WriteLine($"warning: the key '{label}' is or was extractable, so restrict who may export it under a wrap key");
        return (id, point);

        HsmException Unfit(string problem) => new(token.Label, $"the key '{label}' {problem}");
    });

    public static List<IObjectHandle> Find(ISession session, CKO kind, CKA attribute, byte[] value)
    {
        var attributes = session.Factories.ObjectAttributeFactory;
        return session.FindAllObjects([attributes.Create(CKA.CKA_CLASS, kind), attributes.Create(attribute, value)]);
    }

    private static (IObjectHandle Public, IObjectHandle Private) GeneratePair(ISession session, byte[] id)
    {
        try
        {
            return GeneratePair(session, id, CurveOid);
        }
        catch (Pkcs11Exception e) when (e.RV is CKR.CKR_CURVE_NOT_SUPPORTED or CKR.CKR_DOMAIN_PARAMS_INVALID
            or CKR.CKR_ATTRIBUTE_VALUE_INVALID or CKR.CKR_TEMPLATE_INCONSISTENT)
        {
            return GeneratePair(session, id, CurveName);
        }
    }

    private static (IObjectHandle Public, IObjectHandle Private) GeneratePair(ISession session, byte[] id, byte[] curve)
    {
        var attributes = session.Factories.ObjectAttributeFactory;
        using var mechanism = session.Factories.MechanismFactory.Create(GenerateEdwards);
        session.GenerateKeyPair(
            mechanism,
            [.. Template(CKA.CKA_VERIFY), attributes.Create(CKA.CKA_EC_PARAMS, curve)],
            [.. Template(CKA.CKA_SIGN, CKA.CKA_PRIVATE, CKA.CKA_SENSITIVE), attributes.Create(CKA.CKA_EXTRACTABLE, false)],
            out var publicKey,
            out var privateKey);
        return (publicKey, privateKey);

        IEnumerable<IObjectAttribute> Template(params CKA[] flags) =>
        [
            attributes.Create(CKA.CKA_ID, id),
            attributes.Create(CKA.CKA_LABEL, $"hotstuff-{Convert.ToHexStringLower(id.AsSpan(0, 8))}"),
            .. flags.Append(CKA.CKA_TOKEN).Select(flag => attributes.Create(flag, true)),
        ];
    }

    /// <summary>Null for other kinds of keys. Some tokens wrap the point in a DER octet string.</summary>
    private static byte[]? PointOf(ISession session, IObjectHandle key) => BytesOf(session, key, CKA.CKA_EC_POINT) switch
    {
        { Length: HsmKey.PublicKeySize } bare => bare,
        [0x04, HsmKey.PublicKeySize, .. { Length: HsmKey.PublicKeySize } wrapped] => wrapped,
        _ => null,
    };

    private static byte[]? BytesOf(ISession session, IObjectHandle key, CKA attribute) =>
        session.GetAttributeValue(key, [attribute]) is [{ CannotBeRead: false } value] ? value.GetValueAsByteArray() : null;

    private static bool Has(ISession session, IObjectHandle key, CKA flag) => session.GetAttributeValue(key, [flag])[0].GetValueAsBool();
}
