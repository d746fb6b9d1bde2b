using Net.Pkcs11Interop.Common;

namespace HotStuff.Host.Tests.Hsm;

public sealed class LoginFailureTests
{
    [Theory]
    [InlineData(CKR.CKR_PIN_INCORRECT, false, true)]
    [InlineData(CKR.CKR_SESSION_COUNT, true, false)]
    [InlineData(CKR.CKR_DEVICE_MEMORY, false, false)]
    [InlineData(CKR.CKR_DEVICE_ERROR, false, false)]
    [InlineData(CKR.CKR_DEVICE_ERROR, null, false)]
    [InlineData(CKR.CKR_DEVICE_ERROR, true, true)]
    [InlineData(CKR.CKR_USER_TYPE_INVALID, false, true)]
    [InlineData(CKR.CKR_USER_TYPE_INVALID, null, false)]
    [InlineData(CKR.CKR_VENDOR_DEFINED, false, true)]
    public void Only_an_error_that_may_mean_a_wrong_PIN_stops_further_logins(CKR error, bool? reportsWrongPin, bool stops) =>
        Assert.Equal(stops, LoginFailure.Of(error, reportsWrongPin).MayCount);
}
