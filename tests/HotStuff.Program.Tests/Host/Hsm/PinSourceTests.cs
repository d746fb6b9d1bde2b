using System.Text;
using Net.Pkcs11Interop.Common;

namespace HotStuff.Host.Tests.Hsm;

/// <summary>Each login has a new <see cref="PinSource"/>, as after a restart.</summary>
public sealed class PinSourceTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private int _attempts;

    private string PinFile => _directory.File("pin");

    private string Marker => _directory.File("vault.login-failed");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_wrong_PIN_is_tried_once_even_if_every_restart_rewrites_its_file()
    {
        for (var restart = 0; restart < 5; restart++)
        {
            Write("mistyped");
            var problem = Assert.Throws<HsmException>(() => LogIn(Check)).Message;
            Assert.EndsWith($"delete {Marker}", problem, StringComparison.Ordinal);
            Assert.DoesNotContain("mistyped", problem, StringComparison.Ordinal);
        }

        Assert.Equal(1, _attempts);
        Write("right pin\r\n");
        File.Delete(Marker);
        LogIn(Check);
        LogIn(Check);
        Assert.Equal(3, _attempts);
    }

    [Fact]
    public void A_failed_login_points_out_a_space_after_the_PIN()
    {
        Write("right pin \n");

        Assert.Contains("white space before or after", Assert.Throws<HsmException>(() => LogIn(Check)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_crash_during_a_login_counts_as_a_failure()
    {
        Write("mistyped");
        Assert.Throws<InvalidOperationException>(() => LogIn(_ => throw new InvalidOperationException("crash")));

        Assert.Throws<HsmException>(() => LogIn(Check));
        Assert.Equal(0, _attempts);
    }

    [Fact]
    public void No_login_is_attempted_if_its_failure_could_not_be_recorded()
    {
        Write("right pin");

        var problem = Assert.Throws<HsmException>(() => LogIn(Check, _directory.File("missing")));

        Assert.Contains(PinSource.StateVariable, problem.Message, StringComparison.Ordinal);
        Assert.Equal(0, _attempts);
    }

    [Fact]
    public void A_missing_PIN_or_a_disconnect_does_not_prevent_the_next_login()
    {
        Assert.Throws<HsmException>(() => LogIn(Check));
        Write("\n");
        Assert.Throws<HsmException>(() => LogIn(Check));
        Write("right pin");
        Assert.Throws<HsmException>(() => LogIn(_ => new LoginFailure("disconnected", MayCount: false)));

        LogIn(Check);
        Assert.Equal(1, _attempts);
    }

    [Fact]
    public void An_ambiguous_error_is_retried_only_with_a_PIN_that_has_succeeded()
    {
        var pins = new PinSource(PinFile, null, isUnattended: true);
        Write("right pin");
        Assert.True(StopsLogins());
        File.Delete(Marker);

        pins.LogIn("vault", Check);
        Assert.False(StopsLogins());
        Assert.False(StopsLogins());

        Write("mistyped");
        Assert.True(StopsLogins());

        bool StopsLogins()
        {
            Assert.Throws<HsmException>(() => pins.LogIn("vault", _ => LoginFailure.Of(CKR.CKR_FUNCTION_FAILED, reportsWrongPin: false)));
            return File.Exists(Marker);
        }
    }

    private void Write(string pin) => ConfigurationFile.ReplaceSecret(PinFile, Encoding.UTF8.GetBytes(pin));

    private void LogIn(Func<byte[], LoginFailure?> token, string? state = null) =>
        new PinSource(PinFile, state, isUnattended: true).LogIn("vault", token);

    private LoginFailure? Check(byte[] pin)
    {
        _attempts++;
        return pin.AsSpan().SequenceEqual("right pin"u8) ? null : new LoginFailure("the PIN is wrong", MayCount: true);
    }
}
