using System.Security.Cryptography;
using System.Text;

namespace HotStuff.Configuration.Tests;

/// <summary>A mistyped output path must not destroy a key.</summary>
public sealed class SecretFilesTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("replica")]
    [InlineData("replica in UTF-16")]
    [InlineData("client")]
    [InlineData("share")]
    [InlineData("certificate")]
    [InlineData("token")]
    public void A_file_with_a_secret_is_not_replaced_whatever_its_name(string kind)
    {
        var file = _directory.File("out.json");
        Create(kind, file);
        var before = File.ReadAllBytes(file);

        var refusal = Assert.Throws<ConfigurationProblemException>(() => ConfigurationFile.Replace(file, "new"u8.ToArray()));

        Assert.EndsWith("never overwritten", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(before, File.ReadAllBytes(file));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{ broken")]
    [InlineData("""{ "value": "-----BEGIN PRIVATE KEY-----\n", "entries": { "secret": 1 } }""")]
    public void Other_private_files_are_replaced(string content)
    {
        var file = _directory.File("out.key");
        ConfigurationFile.CreateSecret(file, Encoding.UTF8.GetBytes(content));

        ConfigurationFile.Replace(file, "new"u8.ToArray());

        Assert.Equal("new", File.ReadAllText(file));
    }

    private static void Create(string kind, string file)
    {
        switch (kind)
        {
            case "client":
                ClientKey.Create(file).Dispose();
                break;
            case "share":
                new ShareSecret(default, default, new byte[32]).Save(file);
                break;
            case "certificate":
                using (var key = ECDsa.Create())
                    File.WriteAllText(file, $"{PemEncoding.WriteString("CERTIFICATE", [1])}\n{key.ExportPkcs8PrivateKeyPem()}\n");
                break;
            case "token":
                ConfigurationFile.CreateSecret(file, Encoding.ASCII.GetBytes($"{RandomNumberGenerator.GetHexString(64)}\n"));
                break;
            default:
                ReplicaKeyFile.Save(file, KeyGenerator.Create("test", 1).Keys[0]);
                if (kind != "replica")
                    File.WriteAllText(file, File.ReadAllText(file), Encoding.Unicode);
                break;
        }
    }
}
