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

    [Fact]
    public void The_first_start_of_another_chain_does_not_count()
    {
        ReplicaKeyFile.Save(_directory.File("other.key"), KeyGenerator.Create("other", 1).Keys[0]);

        Assert.False(FirstStart.Beside(KeyFile, _genesis.ChainId, new ReplicaId(0)).Take());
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
