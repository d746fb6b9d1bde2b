using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Operator;

namespace HotStuff.Host.Tests;

/// <summary>Certificate authorities that hotstuff did not generate. Each has the files NAME.pem and NAME.key.</summary>
[Trait("Run", "long")]
public sealed class CompanyAuthorityTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly List<string> _rejections = [];

    public void Dispose() => _directory.Dispose();

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("rsa", "rsa")]
    [InlineData("team", "rsa")]
    [InlineData("team", "team")]
    public async Task An_RSA_or_intermediate_authority_issues_and_renews_certificates_that_work(string issuer, string trusted)
    {
        Create("rsa");
        Create("team", "rsa");
        await IssueAsync(issuer);
        await ConnectAsync("issued/alice", trusted);
        File.Copy(In($"{trusted}.pem"), In("issued/company.pem"));

        await RenewAsync(issuer);

        await ConnectAsync("issued/alice", trusted);
        using var renewed = X509CertificateLoader.LoadCertificateFromFile(In("issued/alice.pem"));
        Assert.True(renewed.NotAfter > DateTime.UtcNow.AddDays(360));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task An_authority_that_is_limited_to_a_domain_issues_valid_certificates()
    {
        Create("root");
        // Permits the DNS names under "test".
        Create("team", "root", extension: new X509Extension("2.5.29.30", Convert.FromHexString("300aa0083006820474657374"), critical: true));
        await IssueAsync("team");

        await ConnectAsync("issued/alice", "root");
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("of-root")]
    [InlineData("of-sibling")]
    [InlineData("of-namesake")]
    [InlineData("of-operator")]
    [InlineData("of-lapsed")]
    [InlineData("expired")]
    [InlineData("issued/a.test")]
    public async Task A_trusted_intermediate_admits_only_its_own_valid_operators_and_a_rejection_is_reported(string caller)
    {
        Create("root");
        Create("team", "root");
        Create("of-namesake", "team", isAuthority: false);
        Create("team", "root");
        Create("sibling", "root");
        Create("lapsed", "root", from: -2000);
        Create("operator", "team", isAuthority: false);
        Create("expired", "team", isAuthority: false, from: -2000);
        foreach (var issuer in (string[])["root", "sibling", "operator", "lapsed"])
            Create($"of-{issuer}", issuer, isAuthority: false);
        await IssueAsync("team");
        await File.AppendAllTextAsync(In("team.pem"), await File.ReadAllTextAsync(In("lapsed.pem")));
        await ConnectAsync("operator", "team");

        var problem = await Assert.ThrowsAsync<AuthenticationException>(() => ConnectAsync(caller, "team"));

        Assert.Equal(problem.Message, Assert.Single(_rejections));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_trusted_intermediate_does_not_excuse_a_wrong_host_name()
    {
        Create("root");
        Create("team", "root");
        await IssueAsync("team");

        var problem = await Assert.ThrowsAsync<AuthenticationException>(() => ConnectAsync("issued/alice", "team", "b.test"));

        Assert.Contains("NameMismatch", problem.Message, StringComparison.Ordinal);
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData(false, -1, 2, "may not issue others")]
    [InlineData(true, 500, 1, "is not valid before")]
    public async Task An_unusable_authority_fails_with_one_line(bool isAuthority, int from, int exitCode, string problem)
    {
        Create("root", isAuthority: isAuthority, from: from);

        var result = await InProcess.RunAsync("certificate", "a.test", "--ca", In("root.key"), "--out", In("issued"));

        Assert.Contains(problem, result.FailedWith(exitCode), StringComparison.Ordinal);
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("2.5.29.30", "300aa0083006820474657374")] // Only names under "test".
    [InlineData("2.5.29.37", "300a06082b06010505070302")] // Only clients.
    public async Task No_certificate_is_issued_against_the_constraints_of_its_authority(string oid, string constraint)
    {
        Create("root");
        Create("team", "root", extension: new X509Extension(oid, Convert.FromHexString(constraint), critical: true));

        var result = await InProcess.RunAsync("certificate", "a.example", "--ca", In("team.key"), "--out", In("issued"));

        Assert.Contains("do not permit CN=a.example", result.FailedWith(1), StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_renewal_does_not_extend_an_intermediate_authority()
    {
        Create("root");
        Create("team", "root", from: -990);
        await IssueAsync("root");
        File.Copy(In("team.pem"), In("issued/team.pem"));

        await RenewAsync("root");

        Assert.Equal(await File.ReadAllTextAsync(In("team.pem")), await File.ReadAllTextAsync(In("issued/team.pem")));
    }

    private string In(string name) => _directory.File(name);

    /// <summary>Writes a certificate for 1000 days. Its key file also has the certificate, and the intermediate above it.</summary>
    private void Create(string name, string? issuer = null, bool isAuthority = true, int from = -1, X509Extension? extension = null)
    {
        using AsymmetricAlgorithm key = name == "rsa" ? RSA.Create(2048) : ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(new X500DistinguishedName($"CN={name}"), new PublicKey(key), HashAlgorithmName.SHA384);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, hasPathLengthConstraint: false, 0, critical: true));
        if (extension is not null)
            request.CertificateExtensions.Add(extension);
        using var parent = issuer is null ? null : X509Certificate2.CreateFromPemFile(In($"{issuer}.key"));
        using var parentKey = (AsymmetricAlgorithm?)parent?.GetRSAPrivateKey() ?? parent?.GetECDsaPrivateKey();
        var signer = (parentKey ?? key) is RSA rsa
            ? X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1)
            : X509SignatureGenerator.CreateForECDsa((ECDsa)(parentKey ?? key));
        var start = DateTimeOffset.UtcNow.AddDays(from);
        using var certificate = request.Create(parent?.SubjectName ?? request.SubjectName, signer, start, start.AddDays(1000), [1]);
        var chain = $"{certificate.ExportCertificatePem()}\n{(parent?.Subject == parent?.Issuer ? "" : File.ReadAllText(In($"{issuer}.pem")))}";
        File.WriteAllText(In($"{name}.pem"), chain);
        File.Delete(In($"{name}.key"));
        TextFiles.CreateSecret(In($"{name}.key"), chain + key.ExportPkcs8PrivateKeyPem());
    }

    private async Task IssueAsync(string issuer)
    {
        string[] options = ["--ca", In($"{issuer}.key"), "--days", "10", "--out", In("issued")];
        (await InProcess.RunAsync(["certificate", "a.test", .. options])).Succeeded();
        (await InProcess.RunAsync(["certificate", "alice", "--operator", .. options])).Succeeded();
    }

    private async Task RenewAsync(string issuer)
    {
        (await InProcess.RunAsync("keygen", "--replicas", "1", "--out", In("chain"))).Succeeded();
        (await InProcess.RunAsync("renew", In("issued"), "--ca", In($"{issuer}.key"), "--genesis", In("chain/genesis.json"))).Succeeded();
    }

    private async Task ConnectAsync(string name, string trusted, string host = "a.test")
    {
        using var node = CommandSecurity.Load(In("issued/a.test.pem"), In("issued/a.test.key"), In($"{trusted}.pem"));
        using var caller = CommandSecurity.Load(In($"{name}.pem"), In($"{name}.key"), In($"{trusted}.pem"));
        using var timeout = new CancellationTokenSource(Eventually.Deadline);
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var dialed = new TcpClient();
        await dialed.ConnectAsync((IPEndPoint)listener.LocalEndpoint, timeout.Token);
        using var accepted = await listener.AcceptTcpClientAsync(timeout.Token);
        var serving = node.AsNodeAsync(accepted.GetStream(), _rejections.Add, timeout.Token);
        await using var calling = await caller.AsCallerAsync(dialed.GetStream(), host, timeout.Token);
        await using var served = await serving;
    }
}
