using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Host.Tests;

public sealed class RenewCommandTests : IDisposable
{
    private const string ServiceGrant = "127.0.0.1/node/client.grant";

    private readonly TemporaryDirectory _directory = new();

    private string Folder => _directory.File("production");

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Ecdsa)]
    public async Task One_command_renews_every_certificate_and_grant_of_an_owner()
    {
        await ProvisionAsync();
        var before = GrantFile.Load(In(ServiceGrant));
        using var old = X509CertificateLoader.LoadCertificateFromFile(In("127.0.0.1/node/tls.pem"));

        (await InProcess.RunAsync("renew", Folder)).Succeeded();
        (await InProcess.RunAsync("renew", Folder, "--days", "2")).Succeeded();

        foreach (var name in (string[])["operator/operator", "127.0.0.1/node/tls"])
        {
            using var certificate = X509Certificate2.CreateFromPemFile(In($"{name}.pem"), In($"{name}.key"));
            Assert.True(certificate.NotAfter > DateTime.UtcNow.AddDays(360), name);
        }

        using var renewed = X509CertificateLoader.LoadCertificateFromFile(In("127.0.0.1/node/tls.pem"));
        Assert.Equal(old.Extensions.Select(one => one.RawData), renewed.Extensions.Select(one => one.RawData));
        using var service = ClientCredentials.Load(In("127.0.0.1/node/client.key"), In(ServiceGrant));
        Assert.Equal((before.Name, before.Rights, before.Owner), (service.Grant.Name, service.Grant.Rights, service.Grant.Owner));
        Assert.All(
            [service.Grant, GrantFile.Load(In("operator/client.grant"))],
            grant => Assert.True(grant.Expiry > DateTimeOffset.UtcNow.AddDays(360), grant.Name));
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_new_authority_takes_over_only_the_grants_of_the_key_that_it_replaces()
    {
        await ProvisionAsync();
        var before = GrantFile.Load(In(ServiceGrant));
        using var successor = ClientKey.Create(_directory.File("new.key"));
        string[] renew = ["renew", Folder, "--authority", _directory.File("new.key")];

        Assert.Equal(1, (await InProcess.RunAsync(renew)).ExitCode);
        Assert.Equal(before, GrantFile.Load(In(ServiceGrant)));

        (await InProcess.RunAsync([.. renew, "--replaces", before.Owner])).Succeeded();
        Assert.Equal($"{successor}", GrantFile.Load(In(ServiceGrant)).Owner);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_certificate_whose_validity_has_not_begun_is_reported()
    {
        await ProvisionAsync();
        var key = Directory.GetFiles(Folder, "ca.key", SearchOption.AllDirectories)[0];
        using var authority = X509Certificate2.CreateFromPemFile(Path.ChangeExtension(key, "pem"), key);
        using var own = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var early = new CertificateRequest("CN=early", own, HashAlgorithmName.SHA256)
            .Create(authority, DateTimeOffset.UtcNow.AddDays(5), DateTimeOffset.UtcNow.AddDays(9), [1]);
        await File.WriteAllTextAsync(In("early.pem"), early.ExportCertificatePem());

        var result = await InProcess.RunAsync("renew", Folder, "--days", "2");

        Assert.Equal(1, result.ExitCode);
        Assert.Contains("it is not valid before", result.Output + result.Error, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task Files_that_the_owner_never_signed_are_not_renewed()
    {
        await ProvisionAsync();
        var real = GrantFile.Load(In(ServiceGrant));
        using var stranger = ClientKey.Create(_directory.File("stranger.key"));
        var forged = ClientGrant.Create(
            Genesis.Load(In("operator/genesis.json")).ChainId, real.Authority.Span, stranger.PublicKey.Span, "admin",
            ClientRights.Administer, scope: "", real.Expiry, statement => stranger.Sign(statement));
        GrantFile.Save(In("forged.grant"), forged);
        (await InProcess.RunAsync(
            "certificate", "eve", "--operator", "--days", "1", "--ca", _directory.File("ca.key"), "--new-ca", "--out", Folder)).Succeeded();
        var foreign = await File.ReadAllTextAsync(In("eve.pem"));

        Assert.Equal(1, (await InProcess.RunAsync("renew", Folder)).ExitCode);

        Assert.Equal(forged, GrantFile.Load(In("forged.grant")));
        Assert.Equal(foreign, await File.ReadAllTextAsync(In("eve.pem")));
        Assert.True(GrantFile.Load(In(ServiceGrant)).Expiry > real.Expiry);
    }

    [PlatformFact(Needs.Ecdsa)]
    [Trait("Run", "long")]
    public async Task The_authority_may_be_in_the_working_directory_where_member_create_puts_it()
    {
        await ProvisionAsync();
        File.Move(In("operator/authority.key"), _directory.File("authority.key"));

        using var renew = new SampleProcess(HotStuffProcess.Program, _directory.Path, "renew", "production");

        Assert.Equal(0, (await renew.EndAsync()).ExitCode);
        Assert.True(GrantFile.Load(In(ServiceGrant)).Expiry > DateTimeOffset.UtcNow.AddDays(360));
    }

    private string In(string file) => Path.Combine(Folder, file);

    private async Task ProvisionAsync() => Assert.Equal(0, (await InProcess.RunAsync(
        "provision", "--hosts", "127.0.0.1", "--days", "1", "--program", "/opt/shop/Shop", "--machine=shop", "--state-machine-version=1", "--out", Folder)).ExitCode);
}
