using Net.Pkcs11Interop.Common;

namespace HotStuff.CommandLine;

/// <summary>Why a login failed, and whether the token may have counted it as a wrong PIN.</summary>
internal sealed record LoginFailure(string Reason, bool MayCount)
{
    /// <summary>Whether some tokens return this error for a wrong PIN too, without saying so.</summary>
    public bool IsAmbiguous { get; private init; }

    /// <summary>Interprets an error of C_Login.</summary>
    /// <param name="error">What the library returned.</param>
    /// <param name="reportsWrongPin">The token's CKF_USER_PIN_COUNT_LOW after the login; null if the token does not respond.</param>
    public static LoginFailure Of(CKR error, bool? reportsWrongPin) => error switch
    {
        CKR.CKR_PIN_INCORRECT or CKR.CKR_PIN_INVALID or CKR.CKR_PIN_LEN_RANGE => new("the PIN is wrong", MayCount: true),
        CKR.CKR_DEVICE_REMOVED or CKR.CKR_TOKEN_NOT_PRESENT or CKR.CKR_SESSION_CLOSED or CKR.CKR_SESSION_HANDLE_INVALID =>
            new($"it was disconnected ({error})", MayCount: false),
        CKR.CKR_SESSION_COUNT or CKR.CKR_USER_TOO_MANY_TYPES or CKR.CKR_USER_ANOTHER_ALREADY_LOGGED_IN
            or CKR.CKR_DEVICE_MEMORY or CKR.CKR_HOST_MEMORY => new($"it is busy or full ({error})", MayCount: false),
        CKR.CKR_DEVICE_ERROR or CKR.CKR_FUNCTION_FAILED or CKR.CKR_GENERAL_ERROR =>
            new($"the login failed with {error}", MayCount: reportsWrongPin is true) { IsAmbiguous = true },
        // A NetHSM returns this both for a wrong password and when it is unreachable, and never sets the flag.
        CKR.CKR_USER_TYPE_INVALID => new($"the login failed with {error}", MayCount: reportsWrongPin is not null) { IsAmbiguous = true },
        _ => new($"the login failed with {error}", MayCount: true),
    };
}
