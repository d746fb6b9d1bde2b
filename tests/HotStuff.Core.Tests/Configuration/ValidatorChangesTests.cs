namespace HotStuff.Configuration.Tests;

/// <summary>Which replicas operators write into the draft of a next epoch.</summary>
public sealed class ValidatorChangesTests
{
    private static readonly EpochConfiguration Current = EpochConfiguration.Of(
        KeyGenerator.Create("test", 4, new() { IsOpen = true }, i => new ReplicaAddress($"h{i}", PortPlan.Default.Of(0))).Genesis);

    [Fact]
    public void New_replicas_have_unused_numbers_and_ports_of_their_own_on_a_shared_host()
    {
        var drafted = new ValidatorChanges { Replaced = "3", Added = 1, Removed = "0", Hosts = "h1,h1" }.Make(Current);

        var members = drafted.Keys!.Validators.OrderBy(validator => validator.Replica).ToList();
        Assert.Equal([1, 2, 4, 5], members.Select(validator => validator.Replica.Index));
        Assert.Equal(
            [new ReplicaAddress("h1", PortPlan.Default.Of(1)), new ReplicaAddress("h1", PortPlan.Default.Of(2))],
            members[2..].Select(validator => validator.Address));
        Assert.Equal([4, 5], drafted.Renewed.Select(replica => replica.Index));
    }

    [Fact]
    public void A_replacement_on_the_machine_of_its_predecessor_has_the_same_ports()
    {
        var drafted = new ValidatorChanges { Replaced = "3", Hosts = "h3" }.Make(Current);

        Assert.Equal(Current.Validators[3].Address, drafted.Keys!.Validators.Single(validator => validator.Replica.Index == 4).Address);
    }

    [Fact]
    public void A_draft_says_which_ports_a_new_replica_has_and_they_are_those_of_the_chain()
    {
        var present = EpochConfiguration.Of(KeyGenerator.Create("test", 4, address: PortPlan.From(20_000).Local).Genesis);
        var drafted = new ValidatorChanges { Replaced = "3", Rotated = "1" }.Make(present);

        Assert.Equal(
            "r4: on 127.0.0.1 with the ports 20104 (replicas), 20204 (clients), 20004 (management cluster), 20304 (HTTP) and "
            + "20404 (operator commands); --base-port changes them",
            Assert.Single(drafted.Addresses(drafted.Keys!.Validators)));
        Assert.Equal(30_104, new ValidatorChanges { Added = 1, BasePort = 30_000 }.Make(present).Keys!.Validators[^1].Address.Ports.Consensus);
    }

    [Fact]
    public void Rotated_keys_are_stored_beside_the_current_key_file()
    {
        var directory = Directory.CreateTempSubdirectory("hotstuff-drafts-").FullName;
        try
        {
            var drafted = new ValidatorChanges { Rotated = "2" }.Make(Current);
            var file = Path.Combine(directory, "next.json");

            var written = drafted.Save(file, NextEpoch.Draft(Current, drafted.Keys!.Validators));

            Assert.Equal($"{Path.Combine(directory, "replica-2.key.next")}: private, for r2 only", written[1]);
            ReplicaKeyFile.Load(Path.Combine(directory, "replica-2.key.next"), NextEpoch.Load(file).Configuration).Dispose();
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    [Theory]
    [InlineData(null, "replica-4.key", "delete it if its epoch was never submitted, or a different epoch began instead")]
    [InlineData("2", "replica-2.key.next", RenewedKeyFile.WhatToDo)]
    public void Leftover_keys_of_an_abandoned_draft_are_reported_and_nothing_is_written(string? rotated, string keyFile, string whatToDo)
    {
        var directory = Directory.CreateTempSubdirectory("hotstuff-drafts-");
        try
        {
            var key = Path.Combine(directory.FullName, keyFile);
            File.WriteAllText(key, "");
            var drafted = new ValidatorChanges { Added = 1, Rotated = rotated }.Make(Current);
            var next = NextEpoch.Draft(Current, drafted.Keys!.Validators);
            var file = Path.Combine(directory.FullName, "epoch-1.json");

            var refused = Assert.Throws<ConfigurationProblemException>(() => drafted.Save(file, next));

            Assert.StartsWith(
                $"{key}: the file exists, and keys are never overwritten; {whatToDo}", refused.Message, StringComparison.Ordinal);
            Assert.Equal([key], directory.GetFiles().Select(file => file.FullName));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Fact]
    public void Without_a_change_of_members_no_key_is_made()
    {
        Assert.Null(new ValidatorChanges().Make(Current).Keys);
        Assert.NotNull(new ValidatorChanges().Make(Current, renewsShares: true).Keys);
    }
}
