using System.Net;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Crypto;

namespace HotStuff.Operator.Tests;

/// <summary>Commands over TLS, with certificates on both sides.</summary>
[Trait("Run", "long")]
public sealed class CommandSecurityTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-tls-").FullName;
    private readonly Authority _authority = new("ours");
    private readonly Authority _stranger = new("others");

    public CommandSecurityTests()
    {
        File.WriteAllText(InDirectory("trusted.pem"), _authority.Certificate.ExportCertificatePem());
        File.WriteAllText(InDirectory("strangers.pem"), _stranger.Certificate.ExportCertificatePem());
        Issue(_authority, "node");
        Issue(_authority, "operator");
        Issue(_stranger, "thief");
    }

    public void Dispose()
    {
        _authority.Dispose();
        _stranger.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Both_sides_show_certificates_that_the_other_trusts()
    {
        await using var host = await StartAsync();
        using var security = Load("operator", "trusted.pem");
        await using var client = await host.ConnectAsync(security: security);

        Assert.Equal("info", ResultText.Lines((await client.RunAsync(["log", "level"], _ => { }))!).First());
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData(null)]
    [InlineData("thief")]
    public async Task A_caller_without_a_trusted_certificate_is_rejected(string? name)
    {
        await using var host = await StartAsync();
        using var security = Load(name, "trusted.pem");

        await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync(security: security));

        await host.EndOfConnectionsAsync();
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Replaced_trusted_certificates_are_used_without_a_restart()
    {
        var time = new ManualTime(DateTimeOffset.UtcNow);
        await using var host = await StartAsync();
        using var security = new CommandSecurity(InDirectory("operator.pem"), InDirectory("operator.key"), InDirectory("strangers.pem"), time);
        await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync(security: security));

        File.Copy(InDirectory("trusted.pem"), InDirectory("strangers.pem"), overwrite: true);
        time.Advance(TimeSpan.FromSeconds(6));

        await using var client = await host.ConnectAsync(security: security);
        Assert.NotNull(await client.RunAsync(["log", "level"], _ => { }));
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task Issuer_URLs_in_a_certificate_are_never_fetched()
    {
        using var address = new IssuerAddress();
        using var certificate = address.CreateCertificate();
        File.WriteAllText(InDirectory("lure.pem"), certificate.ExportCertificatePem());
        WriteSecret(InDirectory("lure.key"), certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        await using var host = await StartAsync();
        using var caller = Load("lure", "trusted.pem");
        await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync(security: caller));

        await using var other = await StartAsync(options => options with { Security = Load("lure", "trusted.pem") });
        using var operators = Load("operator", "trusted.pem");
        await Assert.ThrowsAsync<CommandConnectionException>(() => other.ConnectAsync(security: operators));
        // Without a file of trusted certificates, those of the system decide.
        using var trustful = Load("operator", trusted: null);
        await Assert.ThrowsAsync<CommandConnectionException>(() => other.ConnectAsync(security: trustful));

        await host.EndOfConnectionsAsync();
        Assert.False(address.WasAsked);
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task A_node_whose_certificate_is_not_trusted_is_told_nothing()
    {
        await using var host = await StartAsync();
        using var security = Load("operator", "strangers.pem");

        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync(security: security));

        Assert.StartsWith($"the TLS handshake with 127.0.0.1:{host.Port} failed: ", problem.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_caller_without_TLS_is_told_which_options_to_try()
    {
        await using var host = await StartAsync();

        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync());

        Assert.Contains("whether it requires TLS (--trust, --certificate)", problem.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_of_the_node_alone_does_not_replace_the_token()
    {
        await using var host = await TestHost.StartAsync(options => options with { Security = Load("node", trusted: null) });
        using var security = Load(null, "trusted.pem");

        await using var owner = await host.ConnectAsync(security: security);
        var problem = await Assert.ThrowsAsync<CommandConnectionException>(() => host.ConnectAsync("a-guess", security));

        Assert.Contains("the token is missing or wrong", problem.Message, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public void Invalid_certificate_files_fail_with_one_line()
    {
        File.WriteAllText(InDirectory("empty.pem"), "");
        File.WriteAllText(InDirectory("broken.pem"), "-----BEGIN CERTIFICATE-----\nMII=\n-----END CERTIFICATE-----\n");

        Assert.EndsWith("empty.pem has no certificate; allowed: one or more in PEM", ProblemOf("node", "empty.pem"), StringComparison.Ordinal);
        Assert.Contains("broken.pem has a certificate that cannot be read", ProblemOf("node", "broken.pem"), StringComparison.Ordinal);
        Assert.EndsWith("empty.pem: the file is empty", ProblemOf("empty", "trusted.pem"), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void A_private_key_that_others_may_read_is_rejected()
    {
        File.SetUnixFileMode(InDirectory("node.key"), UnixFileMode.UserRead | UnixFileMode.OtherRead);
        Assert.Contains("node.key: the file mode is 0404", ProblemOf("node", "trusted.pem"), StringComparison.Ordinal);
    }

    private string ProblemOf(string name, string trusted)
    {
        if (!File.Exists(InDirectory($"{name}.key")))
            WriteSecret(InDirectory($"{name}.key"), "");
        return Assert.Throws<ConfigurationProblemException>(() => Load(name, trusted)).Message;
    }

    private Task<TestHost> StartAsync(Func<CommandHostOptions, CommandHostOptions>? configure = null) => TestHost.StartAsync(options =>
    {
        options = options with { Security = Load("node", "trusted.pem") };
        return configure?.Invoke(options) ?? options;
    });

    private CommandSecurity Load(string? name, string? trusted) => CommandSecurity.Load(
        name is null ? null : InDirectory($"{name}.pem"), name is null ? null : InDirectory($"{name}.key"), trusted is null ? null : InDirectory(trusted));

    private string InDirectory(string name) => Path.Combine(_directory, name);

    private void Issue(Authority authority, string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        File.WriteAllText(InDirectory($"{name}.pem"), authority.Issue(name, key).ExportCertificatePem());
        WriteSecret(InDirectory($"{name}.key"), key.ExportPkcs8PrivateKeyPem());
    }

    private static void WriteSecret(string path, string text)
    {
        File.WriteAllText(path, text);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
    }

    /// <summary>A certificate authority.</summary>
    private sealed class Authority : IDisposable
    {
        private static readonly DateTimeOffset From = TimeProvider.System.GetUtcNow().AddHours(-1);

        private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);

        public Authority(string name)
        {
            var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
            request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, hasPathLengthConstraint: false, 0, critical: true));
            Certificate = request.CreateSelfSigned(From, From.AddDays(1));
        }

        public X509Certificate2 Certificate { get; }

        public X509Certificate2 Issue(string name, ECDsa key)
        {
            var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
            var names = new SubjectAlternativeNameBuilder();
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
            return request.Create(Certificate, From, From.AddHours(20), RandomNumberGenerator.GetBytes(8));
        }

        public void Dispose()
        {
            Certificate.Dispose();
            _key.Dispose();
        }
    }
}
