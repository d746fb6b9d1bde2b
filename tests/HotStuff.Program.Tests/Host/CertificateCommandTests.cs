using System.Security.Cryptography.X509Certificates;

namespace HotStuff.Host.Tests;

public sealed class CertificateCommandTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_is_renewed_by_the_authority_that_signed_the_first_one()
    {
        var authority = _directory.File("ca.key");
        Assert.Equal(0, (await RunAsync("a.example", "--ca", authority, "--new-ca", "--out", _directory.File("first"))).ExitCode);

        Assert.Equal(0, (await RunAsync("a.example", "--ca", authority, "--out", _directory.File("second"))).ExitCode);

        using var ca = X509CertificateLoader.LoadCertificateFromFile(_directory.File("ca.pem"));
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(ca);
        foreach (var folder in (string[])["first", "second"])
        {
            using var certificate = X509Certificate2.CreateFromPemFile(
                Path.Combine(_directory.File(folder), "a.example.pem"), Path.Combine(_directory.File(folder), "a.example.key"));
            Assert.True(chain.Build(certificate));
        }
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task An_existing_certificate_is_not_overwritten()
    {
        await RunAsync("alice", "--operator", "--ca", _directory.File("ca.key"), "--new-ca", "--out", _directory.Path);
        var first = await File.ReadAllTextAsync(_directory.File("alice.pem"));

        var again = await RunAsync("alice", "--operator", "--ca", _directory.File("ca.key"), "--out", _directory.Path);

        Assert.Contains("alice.pem exists", again.FailedWith(2), StringComparison.Ordinal);
        Assert.Equal(first, await File.ReadAllTextAsync(_directory.File("alice.pem")));
    }

    [Theory]
    [InlineData("ca.key is missing")]
    [InlineData("ca.pem exists", "--new-ca")]
    public async Task An_authority_with_its_key_offline_is_not_replaced(string problem, params string[] options)
    {
        await File.WriteAllTextAsync(_directory.File("ca.pem"), "the trusted certificate");

        var result = await RunAsync(["a.example", "--ca", _directory.File("ca.key"), "--out", _directory.File("renewed"), .. options]);

        Assert.Contains(problem, result.FailedWith(2), StringComparison.Ordinal);
        Assert.Single(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Theory]
    [InlineData("a:8080", "which has a port")]
    [InlineData("not a host", "allowed: a host name or an IP address, or with --operator any name")]
    public async Task A_node_certificate_needs_a_valid_host_name(string name, string problem)
    {
        var result = await RunAsync(name, "--ca", _directory.File("ca.key"));

        Assert.Contains(problem, result.FailedWith(2), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_directory.Path));
    }

    [Fact]
    public async Task An_operator_name_cannot_be_a_path()
    {
        var result = await RunAsync("../alice", "--operator", "--ca", _directory.File("ca.key"), "--out", _directory.File("certificates"));

        Assert.Contains("NAME is '../alice'", result.FailedWith(2), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory.Path));
    }

    [Fact]
    public async Task A_file_that_is_no_authority_is_refused()
    {
        var file = _directory.File("ca.key");
        await File.WriteAllTextAsync(file, "nothing");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);

        var result = await RunAsync("a.example", "--ca", file, "--out", _directory.Path);

        Assert.Contains($"{file} is not a certificate with its private key in PEM", result.FailedWith(2), StringComparison.Ordinal);
    }

    private static Task<ProcessResult> RunAsync(params string[] arguments) => InProcess.RunAsync(["certificate", .. arguments]);
}
