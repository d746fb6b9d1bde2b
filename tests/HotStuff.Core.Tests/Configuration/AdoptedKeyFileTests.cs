using System.Runtime.Versioning;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>New keys replace the current ones in a replica's key file once their epoch has begun.</summary>
public sealed class AdoptedKeyFileTests : IDisposable
{
    private static readonly TestChain Chain = TestChain.Of(4);
    private static readonly EpochConfiguration Current = EpochConfiguration.Of(Chain.Genesis);

    private readonly TestDirectory _directory = new();
    private readonly ReplicaKeys _renewed = ReplicaKeys.Create(Current, new ReplicaId(2));
    private readonly List<(string Line, bool IsProblem)> _log = [];

    public AdoptedKeyFileTests()
    {
        ReplicaKeyFile.Save(KeyFile, Chain.Keys[2]);
        ReplicaKeyFile.Save(Next, _renewed);
    }

    private string KeyFile => _directory.File("replica-2.key");

    private string Next => $"{KeyFile}.next";

    private string Retired => $"{KeyFile}.epoch-0";

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_old_key_file_is_renamed_after_its_last_epoch()
    {
        var old = File.ReadAllBytes(KeyFile);

        Assert.NotNull(Find(_renewed, last: 0));

        Assert.Equal(IdentityOf(_renewed), IdentityIn(KeyFile));
        Assert.Equal(old, File.ReadAllBytes(Retired));
        Assert.Equal([KeyFile, Retired], Directory.GetFiles(_directory.File("")).Order(StringComparer.Ordinal));
        Assert.Equal(($"{KeyFile} has the new keys now, and {Retired} the old ones", false), Assert.Single(_log));
    }

    [PlatformFact(Needs.Unix)]
    [UnsupportedOSPlatform("windows")]
    public void The_new_key_file_and_the_retired_one_inherit_the_mode_of_the_old_one()
    {
        File.SetUnixFileMode(KeyFile, UnixFileMode.UserRead);

        Assert.NotNull(Find(_renewed, last: 0));

        Assert.Equal((UnixFileMode.UserRead, UnixFileMode.UserRead), (File.GetUnixFileMode(KeyFile), File.GetUnixFileMode(Retired)));
    }

    [Fact]
    public void An_adoption_that_a_crash_interrupted_is_completed_by_the_next_process()
    {
        var old = File.ReadAllBytes(KeyFile);
        File.WriteAllText($"{Retired}.tmp", "half a cop");
        File.Copy(KeyFile, Retired);

        Assert.NotNull(Find(_renewed, last: 0));

        Assert.Equal(IdentityOf(_renewed), IdentityIn(KeyFile));
        Assert.Equal(old, File.ReadAllBytes(Retired));
        Assert.False(File.Exists(Next));
    }

    [Fact]
    public void A_manually_renamed_key_file_needs_no_further_action()
    {
        File.Move(Next, KeyFile, overwrite: true);

        Assert.NotNull(Find(_renewed, last: 0));

        Assert.Equal([KeyFile], Directory.GetFiles(_directory.File("")).Where(file => !file.EndsWith(".first-start", StringComparison.Ordinal)));
        Assert.Empty(_log);
    }

    [Fact]
    public void The_old_keys_are_found_for_data_that_is_older_than_the_new_ones()
    {
        Assert.NotNull(Find(_renewed, last: 0));
        File.WriteAllText($"{KeyFile}.epoch-7", "keys of another chain");

        Assert.NotNull(Find(Chain.Keys[2], last: null));
        Assert.Null(Find(Chain.Keys[3], last: null));
        Assert.Equal(IdentityOf(_renewed), IdentityIn(KeyFile));
    }

    [Fact]
    public void Key_files_stay_in_place_if_the_old_keys_have_no_last_epoch()
    {
        Assert.NotNull(Find(_renewed, last: null));

        Assert.Equal(IdentityOf(Chain.Keys[2]), IdentityIn(KeyFile));
        Assert.True(File.Exists(Next));
    }

    [Fact]
    public void No_file_is_overwritten_and_the_replica_continues_with_both_key_files()
    {
        File.WriteAllText(Retired, "keys of another chain");

        Assert.NotNull(Find(_renewed, last: 0));

        Assert.Equal("keys of another chain", File.ReadAllText(Retired));
        AssertLeft($"{Retired} exists and contains different keys");
    }

    [PlatformFact(Needs.Linux)]
    public void A_key_that_came_through_a_pipe_is_replaced_by_the_operator()
    {
        var pipe = _directory.File("pipe");
        Assert.Equal(0, SystemProgram.Run("mkfifo", pipe));

        using var signer = new KeyFileSigner(Chain.Keys[2].CreateSigner(), pipe, (line, isProblem) => _log.Add((line, isProblem)))
        {
            RenewedFile = Next,
        };
        using var found = signer.Find(keys => keys.IdentityKey == IdentityOf(_renewed), Chain.Id, "ed25519", Epoch.Genesis);

        Assert.NotNull(found);
        Assert.True(File.Exists(Next));
        Assert.StartsWith(
            $"{pipe}: cannot replace the file: it is a pipe. The new keys stay in {Next}: ", Assert.Single(_log).Line, StringComparison.Ordinal);
    }

    [PlatformFact(Needs.Unix)]
    public void A_link_to_another_folder_is_left_to_the_operator()
    {
        Directory.CreateDirectory(_directory.File("elsewhere"));
        File.Move(KeyFile, _directory.File("elsewhere/replica-2.key"));
        File.CreateSymbolicLink(KeyFile, _directory.File("elsewhere/replica-2.key"));

        Assert.NotNull(Find(_renewed, last: 0));

        AssertLeft("it is a link to another folder");
    }

    [PlatformFact(Needs.Mount)]
    [Trait("Run", "long")]
    public void In_a_folder_that_is_read_only_the_replica_continues_with_both_key_files()
    {
        var mount = _directory.File("mount");
        Directory.CreateDirectory(mount);
        Assert.Equal(0, SystemProgram.Run("mount", "-t", "tmpfs", "-o", "size=64k", "tmpfs", mount));

        try
        {
            var key = Path.Combine(mount, "replica-2.key");
            ReplicaKeyFile.Save(key, Chain.Keys[2]);
            ReplicaKeyFile.Save($"{key}.next", _renewed);
            Assert.Equal(0, SystemProgram.Run("mount", "-o", "remount,ro", mount));

            using var signer = SignerOf(key);
            using var found = signer.Find(keys => keys.IdentityKey == IdentityOf(_renewed), Chain.Id, "ed25519", Epoch.Genesis);

            Assert.NotNull(found);
            Assert.Contains($"The new keys stay in {key}.next: keep both files", Assert.Single(_log).Line, StringComparison.Ordinal);
        }
        finally
        {
            SystemProgram.Run("umount", mount);
        }
    }

    private static string IdentityOf(ReplicaKeys keys) => Ed25519Keys.PublicKeyOf(keys.IdentitySecret);

    private static string IdentityIn(string file) => IdentityOf(ReplicaKeyFile.Read(file, Current));

    private void AssertLeft(string why)
    {
        Assert.Equal(IdentityOf(Chain.Keys[2]), IdentityIn(KeyFile));
        Assert.Equal(IdentityOf(_renewed), IdentityIn(Next));
        var (line, isProblem) = Assert.Single(_log);
        Assert.True(isProblem);
        Assert.StartsWith($"{KeyFile}: cannot replace the file: {why}. The new keys stay in {Next}: ", line, StringComparison.Ordinal);
    }

    private KeyFileSigner? Find(ReplicaKeys wanted, int? last)
    {
        using var signer = SignerOf(KeyFile);
        var epoch = last is { } number ? new Epoch(number) : (Epoch?)null;
        return signer.Find(keys => keys.IdentityKey == IdentityOf(wanted), Chain.Id, "ed25519", epoch);
    }

    private KeyFileSigner SignerOf(string keyFile) =>
        new(Chain.Keys[2].CreateSigner(), keyFile, (line, isProblem) => _log.Add((line, isProblem)));
}
