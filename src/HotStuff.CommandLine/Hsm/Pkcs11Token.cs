using System.Collections.Concurrent;
using Net.Pkcs11Interop.Common;
using Net.Pkcs11Interop.HighLevelAPI;

namespace HotStuff.CommandLine;

/// <summary>A token after login. Thread-safe: each concurrent caller gets its own session. Valid until the library is unloaded.</summary>
internal sealed class Pkcs11Token(ISlot slot, string label, PinSource pins)
{
    // CKM_EDDSA of PKCS#11 3.0, which Pkcs11Interop lacks.
    private const CKM EdDsa = (CKM)0x1057;

    private readonly ConcurrentStack<ISession> _idle = new();
    private readonly ConcurrentDictionary<string, IObjectHandle> _keys = new(StringComparer.Ordinal);
    private readonly Lock _loggingIn = new();

    public string Label => label;

    public static Pkcs11Token Open(IPkcs11Library library, string label, PinSource pins)
    {
        var found = Pkcs11Call.Run(label, () => Find(library, label));
        var session = Pkcs11Call.Run(label, () => found.OpenSession(SessionType.ReadOnly));
        var token = new Pkcs11Token(found, label, pins);
        token.LogIn(session);
        token._idle.Push(session);
        return token;
    }

    public T Read<T>(Func<ISession, T> operation)
    {
        var session = _idle.TryPop(out var idle) ? idle : slot.OpenSession(SessionType.ReadOnly);
        var result = Run(session, operation);
        _idle.Push(session);
        return result;
    }

    public T Write<T>(Func<ISession, T> operation)
    {
        using var session = slot.OpenSession(SessionType.ReadWrite);
        return Run(session, operation);
    }

    public byte[] Sign(byte[] id, byte[] statement) => Read(session =>
    {
        var name = Convert.ToHexStringLower(id);
        if (!_keys.TryGetValue(name, out var key))
        {
            _keys[name] = key = Pkcs11Keys.Find(session, CKO.CKO_PRIVATE_KEY, CKA.CKA_ID, id).FirstOrDefault()
                ?? throw new HsmException(label, $"it has no private key with the id {name}; restore the key from the token's backup");
        }

        using var mechanism = slot.Factories.MechanismFactory.Create(EdDsa);
        return session.Sign(mechanism, key, statement);
    });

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

    /// <summary>By the standard, a login holds for all sessions. On a NetHSM it holds only for its own.</summary>
    private T Run<T>(ISession session, Func<ISession, T> operation)
    {
        try
        {
            return operation(session);
        }
        catch (Pkcs11Exception e) when (e.RV == CKR.CKR_USER_NOT_LOGGED_IN)
        {
            LogIn(session);
            return operation(session);
        }
    }

    private void LogIn(ISession session)
    {
        // A concurrent login would take this one's marker for a failure.
        lock (_loggingIn)
            pins.LogIn(label, pin => Pkcs11Call.Run(label, () => TryLogIn(session, pin)));
    }

    private LoginFailure? TryLogIn(ISession session, byte[] pin)
    {
        try
        {
            session.Login(CKU.CKU_USER, pin);
            return null;
        }
        catch (Pkcs11Exception e)
        {
            return e.RV == CKR.CKR_USER_ALREADY_LOGGED_IN ? null : LoginFailure.Of(e.RV, InfoOf(slot)?.TokenFlags.UserPinCountLow);
        }
    }
}
