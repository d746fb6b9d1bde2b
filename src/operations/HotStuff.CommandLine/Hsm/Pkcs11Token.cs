using System.Collections.Concurrent;
using Net.Pkcs11Interop.Common;
using Net.Pkcs11Interop.HighLevelAPI;
using Net.Pkcs11Interop.HighLevelAPI.Factories;

namespace HotStuff.CommandLine;

/// <summary>A token after login. Thread-safe: each concurrent caller gets its own session. Valid until the library is unloaded.</summary>
internal sealed class Pkcs11Token(ISlot slot, string label)
{
    // CKM_EC_EDWARDS_KEY_PAIR_GEN and CKM_EDDSA of PKCS#11 3.0, which Pkcs11Interop lacks.
    private const CKM GenerateEdwards = (CKM)0x1055;
    private const CKM EdDsa = (CKM)0x1057;

    private static readonly byte[] Ed25519Oid = [0x06, 0x03, 0x2b, 0x65, 0x70];

    private readonly ConcurrentStack<ISession> _idle = new();
    private readonly ConcurrentDictionary<string, IObjectHandle> _keys = new(StringComparer.Ordinal);

    private IObjectAttributeFactory Attributes => slot.Factories.ObjectAttributeFactory;

    public static Pkcs11Token Open(IPkcs11Library library, string label, PinSource pins)
    {
        var found = Pkcs11Call.Run(label, () => Find(library, label));
        var session = Pkcs11Call.Run(label, () => found.OpenSession(SessionType.ReadOnly));
        pins.LogIn(label, pin => Pkcs11Call.Run(label, () => LogIn(session, pin)));
        var token = new Pkcs11Token(found, label);
        token._idle.Push(session);
        return token;
    }

    public byte[] Generate(byte[] id)
    {
        using var session = slot.OpenSession(SessionType.ReadWrite);
        using var mechanism = slot.Factories.MechanismFactory.Create(GenerateEdwards);
        session.GenerateKeyPair(
            mechanism,
            [.. Template(id, CKA.CKA_VERIFY), Attributes.Create(CKA.CKA_EC_PARAMS, Ed25519Oid)],
            [.. Template(id, CKA.CKA_SIGN, CKA.CKA_PRIVATE, CKA.CKA_SENSITIVE), Attributes.Create(CKA.CKA_EXTRACTABLE, false)],
            out var publicKey,
            out var privateKey);
        List<CKA> guarantees = [CKA.CKA_ALWAYS_SENSITIVE, CKA.CKA_NEVER_EXTRACTABLE];
        if (!session.GetAttributeValue(privateKey, guarantees).TrueForAll(attribute => attribute.GetValueAsBool()))
            throw new HsmException(label, "it generated a key that can be exported, so the key is not used; check the token's policy");

        // Some tokens wrap the point in a DER octet string.
        return session.GetAttributeValue(publicKey, [CKA.CKA_EC_POINT])[0].GetValueAsByteArray() switch
        {
            { Length: HsmKey.PublicKeySize } bare => bare,
            [0x04, HsmKey.PublicKeySize, .. { Length: HsmKey.PublicKeySize } wrapped] => wrapped,
            _ => throw new HsmException(label, "it generated a key that is not an Ed25519 key"),
        };
    }

    public byte[] Sign(byte[] id, byte[] statement)
    {
        var session = _idle.TryPop(out var idle) ? idle : slot.OpenSession(SessionType.ReadOnly);
        var name = Convert.ToHexStringLower(id);
        if (!_keys.TryGetValue(name, out var key))
        {
            List<IObjectAttribute> wanted = [Attributes.Create(CKA.CKA_CLASS, CKO.CKO_PRIVATE_KEY), Attributes.Create(CKA.CKA_ID, id)];
            _keys[name] = key = session.FindAllObjects(wanted).FirstOrDefault()
                ?? throw new HsmException(label, $"it has no private key with the id {name}; restore the key from the token's backup");
        }

        using var mechanism = slot.Factories.MechanismFactory.Create(EdDsa);
        var signature = session.Sign(mechanism, key, statement);
        _idle.Push(session);
        return signature;
    }

    private static ISlot Find(IPkcs11Library library, string label)
    {
        var present = library.GetSlotList(SlotsType.WithTokenPresent).ConvertAll(one => (Slot: one, Info: InfoOf(one)));
        if (present.FindAll(one => one.Info?.Label == label) is not [(var found, { TokenFlags: var flags })])
        {
            var labels = present.Where(one => one.Info is { Label.Length: > 0 }).Select(one => $"'{one.Info!.Label}'");
            throw new HsmException(
                label, $"connect exactly one token with this label; the library finds {string.Join(", ", labels.DefaultIfEmpty("none"))}");
        }

        if (flags.UserPinLocked)
            throw new HsmException(label, "its PIN is locked; unlock it with the vendor's tool");
        if (flags.UserPinFinalTry)
            throw new HsmException(label, "one more wrong PIN would lock it, so no login is attempted; log in once with the vendor's tool");
        return found.GetMechanismList().Contains(EdDsa) ? found : throw new HsmException(label, "it does not support Ed25519 (CKM_EDDSA)");
    }

    /// <summary>Null for a broken token, which must not hide the others.</summary>
    private static ITokenInfo? InfoOf(ISlot slot)
    {
        try
        {
            return slot.GetTokenInfo();
        }
        catch (Pkcs11Exception)
        {
            return null;
        }
    }

    private static LoginFailure? LogIn(ISession session, byte[] pin)
    {
        try
        {
            session.Login(CKU.CKU_USER, pin);
            return null;
        }
        catch (Pkcs11Exception e)
        {
            return e.RV switch
            {
                CKR.CKR_USER_ALREADY_LOGGED_IN => null,
                CKR.CKR_PIN_INCORRECT or CKR.CKR_PIN_LEN_RANGE => new("the PIN is wrong", MayCount: true),
                CKR.CKR_DEVICE_REMOVED or CKR.CKR_TOKEN_NOT_PRESENT or CKR.CKR_SESSION_CLOSED or CKR.CKR_SESSION_HANDLE_INVALID =>
                    new($"it was disconnected ({e.RV})", MayCount: false),
                _ => new($"the login failed with {e.RV}", MayCount: true),
            };
        }
    }

    private IEnumerable<IObjectAttribute> Template(byte[] id, params CKA[] flags) =>
    [
        Attributes.Create(CKA.CKA_ID, id),
        Attributes.Create(CKA.CKA_LABEL, $"hotstuff-{Convert.ToHexStringLower(id.AsSpan(0, 8))}"),
        .. flags.Append(CKA.CKA_TOKEN).Select(flag => Attributes.Create(flag, true)),
    ];
}
