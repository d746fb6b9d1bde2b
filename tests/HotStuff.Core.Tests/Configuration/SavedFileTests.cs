using System.Text;

namespace HotStuff.Configuration.Tests;

/// <summary>Files as editors and shells save them.</summary>
public sealed class SavedFileTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    [InlineData("utf-32")]
    public void Genesis_key_token_and_certificate_files_are_read_in_the_encoding_of_their_byte_order_mark(string encoding)
    {
        var chain = KeyGenerator.Create("saved", 4);
        var (genesisFile, keyFile) = (_directory.File("genesis.json"), _directory.File("r0.key"));
        var (tokenFile, pemFile) = (_directory.File("token"), _directory.File("ca.pem"));
        chain.Genesis.Save(genesisFile);
        ReplicaKeyFile.Save(keyFile, chain.Keys[0]);
        File.Copy(keyFile, tokenFile);
        File.WriteAllText(tokenFile, "a+b/c=\r\n");
        File.WriteAllText(pemFile, "-----BEGIN CERTIFICATE-----\n");
        foreach (var file in (string[])[genesisFile, keyFile, tokenFile, pemFile])
            SaveAgain(file, Encoding.GetEncoding(encoding), isMarked: true);

        var genesis = Genesis.Load(genesisFile);
        Assert.Equal(chain.Genesis.ChainId, genesis.ChainId);
        using var signer = ReplicaKeyFile.Load(keyFile, genesis);
        Assert.Equal(0, signer.Replica.Index);
        Assert.Equal("a+b/c=", TokenFile.Load(tokenFile));
        Assert.StartsWith("-----BEGIN", PemFile.Read(pemFile, 1024, isSecret: false), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("latin1", "Zürich")]
    [InlineData("utf-16", "saved")]
    [InlineData("utf-16BE", "saved")]
    public void Another_encoding_without_a_byte_order_mark_is_named_as_the_cause(string encoding, string chain)
    {
        var file = _directory.File("genesis.json");
        File.WriteAllText(file, $$"""{ "chain": "{{chain}}" }""");
        SaveAgain(file, Encoding.GetEncoding(encoding), isMarked: false);

        var problem = Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(file));

        Assert.Equal($"{file}: cannot read the file: the file is not text in UTF-8; save it as UTF-8", problem.Message);
    }

    [Fact]
    public void The_longest_token_may_be_saved_in_UTF_16()
    {
        var file = _directory.File("token");
        ReplicaKeyFile.Save(file, KeyGenerator.Create("saved", 1).Keys[0]);
        File.WriteAllText(file, new string('t', TokenFile.MaxLength) + "\r\n", Encoding.Unicode);

        Assert.Equal(TokenFile.MaxLength, TokenFile.Load(file).Length);
    }

    [PlatformFact(Needs.Unix)]
    public void A_link_stays_and_the_file_that_it_names_is_replaced()
    {
        var (shared, link) = (_directory.File("shared.json"), _directory.File("link.json"));
        File.WriteAllText(shared, "old");
        File.CreateSymbolicLink(link, "shared.json");

        ConfigurationFile.Replace(link, "new"u8.ToArray());

        Assert.NotNull(File.ResolveLinkTarget(link, returnFinalTarget: false));
        Assert.Equal("new", File.ReadAllText(shared));
    }

    [Fact]
    public void A_directory_is_refused_and_nothing_is_left_beside_it()
    {
        var directory = Directory.CreateDirectory(_directory.File("folder")).FullName;

        Assert.Throws<ConfigurationProblemException>(() => ConfigurationFile.Replace(directory, "new"u8.ToArray()));

        Assert.Equal([directory], Directory.GetFileSystemEntries(Path.GetDirectoryName(directory)!));
    }

    [PlatformFact(Needs.Linux)]
    public async Task A_pipe_gets_the_content_and_stays_a_pipe()
    {
        var pipe = _directory.File("pipe");
        Assert.Equal(0, SystemProgram.Run("mkfifo", pipe));
        // Opening a pipe waits for the other end.
        var reading = Task.Run(() => File.ReadAllText(pipe));

        await Task.Run(() => ConfigurationFile.Replace(pipe, "content"u8.ToArray())).Soon();

        Assert.Equal("content", await reading.Soon());
        Assert.True(FileStatus.IsPipeOrDevice(pipe));
    }

    [FailingFsyncFact]
    public void A_key_whose_fsync_failed_is_reported_and_can_be_created_again()
    {
        var (file, key) = (_directory.File("r0.key"), KeyGenerator.Create("saved", 1).Keys[0]);

        var problem = Assert.Throws<ConfigurationProblemException>(() => FailingFsync.Run(() => ReplicaKeyFile.Save(file, key)));

        Assert.Contains(file, problem.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(file));
    }

    [FailingFsyncFact]
    public void A_secret_is_not_replaced_by_one_whose_fsync_failed()
    {
        var (file, next, retired) = (_directory.File("key"), _directory.File("key.next"), _directory.File("key.retired"));
        ConfigurationFile.CreateSecret(file, "old"u8.ToArray());
        ConfigurationFile.CreateSecret(retired, "old"u8.ToArray());
        ConfigurationFile.CreateSecret(next, "new"u8.ToArray());

        Assert.Throws<ConfigurationProblemException>(() => FailingFsync.Run(() => ConfigurationFile.ReplaceSecret(file, "new"u8.ToArray())));
        Assert.Throws<ConfigurationProblemException>(() => FailingFsync.Run(() => ConfigurationFile.Supersede(file, next, retired)));

        Assert.Equal(("old", "new"), (File.ReadAllText(file), File.ReadAllText(next)));
    }

    [FailingFsyncFact]
    public void A_file_is_not_replaced_by_one_whose_fsync_failed()
    {
        var file = _directory.File("epoch.json");
        ConfigurationFile.Replace(file, "old"u8.ToArray());

        Assert.Throws<ConfigurationProblemException>(() => FailingFsync.Run(() => ConfigurationFile.Replace(file, "new"u8.ToArray())));

        Assert.Equal("old", File.ReadAllText(file));
        Assert.Equal([file], Directory.GetFiles(Path.GetDirectoryName(file)!));
    }

    private static void SaveAgain(string file, Encoding encoding, bool isMarked)
    {
        var text = File.ReadAllText(file);
        File.WriteAllBytes(file, [.. isMarked ? encoding.GetPreamble() : [], .. encoding.GetBytes(text)]);
    }
}
