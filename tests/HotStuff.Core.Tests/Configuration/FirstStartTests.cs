using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

/// <summary>The mark that lets a replica begin without data.</summary>
public sealed class FirstStartTests : IDisposable
{
    private readonly TestDirectory _directory = new();
    private readonly Genesis _genesis;
    private readonly ReplicaKeys _keys;

    public FirstStartTests()
    {
        (_genesis, var keys) = KeyGenerator.Create("marks", 1);
        _keys = keys[0];
    }

    private string KeyFile => _directory.File("replica.key");

    private string Mark => _directory.File("replica-0.key.first-start");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void All_signers_of_new_keys_share_one_first_start()
    {
        using ReplicaSigner first = _keys.CreateSigner(), second = _keys.CreateSigner();

        Assert.Equal((true, false), (first.FirstStart.Take(), second.FirstStart.Take()));
    }

    [Fact]
    public void Saving_the_keys_moves_their_first_start_into_a_file_that_counts_once()
    {
        ReplicaKeyFile.Save(KeyFile, _keys);
        Assert.True(File.Exists(_directory.File("replica-0.key.first-start")));

        Assert.Equal((true, false, false), (TakeFrom(KeyFile), TakeFrom(KeyFile), _keys.FirstStart.Take()));
    }

    [Fact]
    public void The_mark_of_another_chain_is_replaced_although_it_is_private_and_looks_like_a_token()
    {
        ConfigurationFile.CreateSecret(_directory.File("replica-0.key.first-start"), Encoding.UTF8.GetBytes($"{Digest.Of([1])}\n"));

        ReplicaKeyFile.Save(KeyFile, _keys);

        Assert.True(TakeFrom(KeyFile));
    }

    [Fact]
    public void Saving_the_keys_in_another_folder_leaves_no_first_start_behind()
    {
        using var other = new TestDirectory();
        ReplicaKeyFile.Save(KeyFile, _keys);

        ReplicaKeyFile.Save(other.File("replica.key"), ReplicaKeyFile.Read(KeyFile, _genesis.ChainId, _genesis.Signatures));

        Assert.Equal((false, true), (TakeFrom(KeyFile), TakeFrom(other.File("replica.key"))));
    }

    [Theory]
    [InlineData(23, true)]
    [InlineData(25, false)]
    [InlineData(-25, false)]
    public void A_mark_counts_for_a_day_however_new_its_file_is(int hours, bool counts)
    {
        ReplicaKeyFile.Save(KeyFile, _keys);
        FirstStart.Write(Mark, DateTimeOffset.UtcNow.AddHours(-hours));

        Assert.Equal((counts, false), (TakeFrom(KeyFile), File.Exists(Mark)));
    }

    [Fact]
    public void Moving_a_mark_does_not_renew_it()
    {
        using var other = new TestDirectory();
        FirstStart.Write(Mark, DateTimeOffset.UtcNow.AddHours(-23));
        var written = File.ReadAllText(Mark);

        FirstStart.Beside(KeyFile, default).MoveBeside(other.File("genesis.json"));

        Assert.Equal(written, File.ReadAllText(other.File("replica-0.key.first-start")));
    }

    [Fact]
    public void A_mark_without_a_time_does_not_count()
    {
        File.WriteAllText(Mark, $"{_genesis.ChainId.Hash}\n");

        Assert.False(FirstStart.Beside(KeyFile, default).Take());
    }

    [Fact]
    public void An_added_replica_gets_a_first_start_and_a_rotated_one_does_not()
    {
        var drafted = new ValidatorChanges { Added = 1, Rotated = "0" }.Make(EpochConfiguration.Of(_genesis));

        Assert.Equal([(0, false), (1, true)], drafted.Keys!.Keys.Select(keys => (keys.Replica.Index, keys.FirstStart.Take())));
    }

    private bool TakeFrom(string keyFile)
    {
        using var signer = ReplicaKeyFile.Load(keyFile, _genesis);
        return signer.FirstStart.Take();
    }
}
