using System.Text.Json.Nodes;
using CsCheck;
using HotStuff.Consensus;

namespace HotStuff.Configuration.Tests;

public sealed class GenesisTests : IDisposable
{
    private readonly TestDirectory _directory = new();

    // The oldest format, whose chain id must never change. Tests add the entries of later formats to it.
    private readonly Genesis _genesis = KeyGenerator.CreateInAnyFormat(
        "test", 4, new() { Protocol = "chained", Leaders = "round-robin", Limits = ProtocolLimits.Oldest }, secret: TestChain.FixedSecrets(4)).Genesis;

    private string FilePath => _directory.File("genesis.json");

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void The_text_that_a_key_ceremony_hashes_has_the_same_line_ends_on_every_system() =>
        Assert.Equal("{\n  \"a\": 1\n}\n"u8.ToArray(), GenesisFile.ToBytes(new() { ["a"] = 1 }));

    [Fact]
    public void A_genesis_file_reads_back_as_it_was_written()
    {
        _genesis.Save(FilePath);
        _genesis.Save(FilePath);

        var loaded = Genesis.Load(FilePath);

        Assert.Equal(_genesis.ChainId, loaded.ChainId);
        Assert.Equal(_genesis.Committee, loaded.Committee);
        Assert.Equal(_genesis.Limits, loaded.Limits);
        Assert.Equal(_genesis.Validators.ToArray(), loaded.Validators.ToArray());
        Assert.Equal(
            (_genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures),
            (loaded.Chain, loaded.Protocol, loaded.Leaders, loaded.Signatures));
    }

    [Fact]
    public void Incremental_snapshots_change_the_chain_id_and_are_written_only_when_enabled()
    {
        var paged = Genesis.Create(
            _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures, _genesis.Limits with { PagedCheckpoints = true },
            _genesis.Validators, _genesis.Commitments);
        paged.Save(FilePath + ".paged");
        _genesis.Save(FilePath);

        Assert.NotEqual(_genesis.ChainId, paged.ChainId);
        Assert.Equal(paged.ChainId, Genesis.Load(FilePath + ".paged").ChainId);
        Assert.DoesNotContain("checkpoints", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    [Fact]
    public void A_storage_quota_is_part_of_the_chain_id_and_needs_typed_format_3()
    {
        With(1L << 50).Save(FilePath);

        Assert.Equal(1L << 50, Genesis.Load(FilePath).Limits.StorageQuota);
        Assert.Distinct([With(null).ChainId, With(1L << 50).ChainId, With(1L << 40).ChainId]);
        Assert.Throws<ConfigurationProblemException>(() => With(1000));
        Assert.Throws<ConfigurationProblemException>(() => With(1L << 40, format: 2));

        Genesis With(long? quota, int format = Latest.Format) => Genesis.Create(
            _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures,
            _genesis.Limits with { StorageQuota = quota, TypedFormat = format, MaxResultBytes = 1 << 30 }, _genesis.Validators, _genesis.Commitments);
    }

    [Fact]
    public void A_history_quota_is_part_of_the_chain_id_and_needs_authorities_and_typed_format_4()
    {
        var limits = ChainOptions.Default.Limits with { Authorities = new([_genesis.Validators[0].IdentityKey]), HistoryQuota = 1L << 50 };
        Assert.Equal(Latest.Format, limits.TypedFormat);
        With(limits).Save(FilePath);

        Assert.Equal(1L << 50, Genesis.Load(FilePath).Limits.HistoryQuota);
        Assert.NotEqual(With(limits).ChainId, With(limits with { HistoryQuota = 1L << 40 }).ChainId);
        Assert.All(
            [limits with { HistoryQuota = 1000 }, limits with { TypedFormat = 3 }, limits with { Authorities = null }],
            invalid => Assert.Throws<ConfigurationProblemException>(() => With(invalid)));

        Genesis With(ProtocolLimits terms) => Genesis.Create(
            _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures, terms, _genesis.Validators, _genesis.Commitments);
    }

    [Fact]
    public void A_response_quota_is_part_of_the_chain_id_and_needs_typed_format_3()
    {
        With(1L << 50).Save(FilePath);

        Assert.Equal(1L << 50, Genesis.Load(FilePath).Limits.ResponseQuota);
        Assert.Distinct([With(null).ChainId, With(1L << 50).ChainId, With(1L << 40).ChainId]);
        Assert.Throws<ConfigurationProblemException>(() => With(1000));
        Assert.Throws<ConfigurationProblemException>(() => With(1L << 40, format: 2));

        Genesis With(long? quota, int format = Latest.Format) => Genesis.Create(
            _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures,
            _genesis.Limits with { ResponseQuota = quota, TypedFormat = format, MaxResultBytes = 1 << 30 }, _genesis.Validators, _genesis.Commitments);
    }

    [Fact]
    public void A_result_limit_changes_the_chain_id_and_is_written_only_when_set()
    {
        var limited = Genesis.Create(
            _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures, _genesis.Limits with { MaxResultBytes = 1 << 20 },
            _genesis.Validators, _genesis.Commitments);
        limited.Save(FilePath + ".limited");
        _genesis.Save(FilePath);

        Assert.NotEqual(_genesis.ChainId, limited.ChainId);
        Assert.Equal(limited.ChainId, Genesis.Load(FilePath + ".limited").ChainId);
        Assert.DoesNotContain("maxResultBytes", File.ReadAllText(FilePath), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("http://a.example", "which is a URL")]
    [InlineData("a.example:5053", "which has a port")]
    [InlineData("10.0.0.300", "which is not a valid IPv4 address")]
    [InlineData("fe80::x", "which is not a valid IPv6 address")]
    public void An_invalid_host_is_rejected_with_the_reason(string host, string problem)
    {
        var refused = Assert.Throws<ConfigurationProblemException>(() => AddressAt(host));

        Assert.Equal($"genesis: validators[0].host is \"{host}\", {problem}; allowed: a host name or an IP address", refused.Message);
    }

    [Theory]
    [InlineData("::1", "[::1]:6053")]
    [InlineData("[::1]", "[::1]:6053")]
    [InlineData("0:0:0:0:0:0:0:1", "[::1]:6053")]
    [InlineData("127.0.0.1", "127.0.0.1:6053")]
    [InlineData("replica_0.example.", "replica_0.example.:6053")]
    public void An_address_with_its_port_is_formatted_as_in_a_URL(string host, string expected)
    {
        var address = AddressAt(host);

        Assert.Equal(expected, address.At(address.Ports.Client));
    }

    private static ReplicaAddress AddressAt(string host) =>
        KeyGenerator.Create("hosts", 1, new() { IsOpen = true }, address: index => new ReplicaAddress(host, PortPlan.Default.Of(index))).Genesis.Validators[0].Address;

    [Fact]
    public void The_largest_committee_fits_a_genesis_file()
    {
        TestChain.Of(Committee.MaxSize).Genesis.Save(FilePath);

        Assert.Equal(TestChain.Of(Committee.MaxSize).Id, Genesis.Load(FilePath).ChainId);
    }

    /// <summary>
    /// The digest was computed by another program from the documented bytes. A change would give every running chain a new identity, so it
    /// needs a new format version.
    /// </summary>
    [Fact]
    public void The_chain_id_of_a_fixed_genesis_stays_as_it_is() => Assert.Equal(
        "b479f063c6a03060f621586f07277a2f790f8a6b74cf4d2fd6b36dfdba7b6a41", _genesis.ChainId.Hash.ToString());

    [Fact]
    public void The_chain_id_of_a_fixed_genesis_whose_clients_sign_stays_as_it_is() => Assert.Equal(
        "b252709310b61307258d623c580b1cde35791bf98a712db4ef0c6cc839471f2d", With(limits: _genesis.Limits with { SignedCommands = true }).ChainId.Hash.ToString());

    [Fact]
    public void New_chains_have_signed_commands_and_files_without_a_clients_entry_do_not()
    {
        var signed = KeyGenerator.Create("new", 4).Genesis;
        signed.Save(FilePath);
        Assert.True(signed.Limits.SignedCommands);
        Assert.Equal(signed.ChainId, Genesis.Load(FilePath).ChainId);
        Assert.Equal("open", JsonNode.Parse(File.ReadAllText(FilePath))!["clients"]!.GetValue<string>());

        Assert.False(_genesis.Limits.SignedCommands);
        Assert.DoesNotContain("clients", Saved(), StringComparison.Ordinal);
        Assert.False(Genesis.Load(FilePath).Limits.SignedCommands);
    }

    [Fact]
    public void Blocks_have_version_3_only_where_the_limits_and_the_file_name_it()
    {
        KeyGenerator.Create("new", 4).Genesis.Save(FilePath);
        Assert.True(Genesis.Load(FilePath).Limits.BatchDigests);

        With(limits: _genesis.Limits with { SignedCommands = true }).Save(FilePath + ".released");
        Assert.DoesNotContain("\"blocks\"", File.ReadAllText(FilePath + ".released"), StringComparison.Ordinal);
        Assert.False(Genesis.Load(FilePath + ".released").Limits.BatchDigests);
    }

    [Fact]
    public void Blocks_of_version_3_need_clients_that_sign()
    {
        var root = JsonNode.Parse(Saved())!;
        root["blocks"] = 3;

        Assert.Contains("version 3", ProblemWith(root.ToJsonString()), StringComparison.Ordinal);
    }

    [Fact]
    public void The_chain_id_covers_names_limits_and_keys()
    {
        var limits = _genesis.Limits;
        var validators = _genesis.Validators;
        var keys = TestChain.Of(7).Genesis.Validators;
        Genesis[] variants =
        [
            _genesis,
            With(chain: "test2"),
            With(limits: limits with { MaxBlockCommands = 4_001 }),
            With(limits: limits with { MaxBlockBytes = 524_289 }),
            With(limits: limits with { MaxCommandBytes = 65_537 }),
            With(limits: limits with { ClientWindow = 16_385 }),
            With(limits: limits with { MaxSessions = 10_001 }),
            With(limits: limits with { SnapshotBlocks = 10_001 }),
            With(limits: limits with { SnapshotBytes = 134_217_729 }),
            With(limits: limits with { SignedCommands = true }),
            With(limits: limits with { SignedCommands = true, BatchDigests = true }),
            With(validators: [.. validators.Take(3)]),
            With(validators: keys),
            With(validators: validators.SetItem(2, validators[2] with { IdentityKey = keys[6].IdentityKey })),
            With(validators: validators.SetItem(2, validators[2] with { ShareKey = keys[6].ShareKey })),
            With(validators: validators.SetItem(2, validators[2] with { ShareKey = validators[2].IdentityKey, IdentityKey = validators[2].ShareKey })),
            With(validators: [validators[1] with { Replica = new ReplicaId(0) }, validators[0] with { Replica = new ReplicaId(1) }, .. validators[2..]]),
        ];

        Assert.Equal(variants.Length, variants.Select(variant => variant.ChainId).Distinct().Count());
    }

    [Fact]
    public void The_chain_id_does_not_depend_on_addresses()
    {
        var moved = With(validators: _genesis.Validators.Select(v => v with { Address = new ReplicaAddress("10.0.0.9", PortPlan.From(30_000).Of(v.Replica.Index)) }));

        Assert.Equal(_genesis.ChainId, moved.ChainId);
        Assert.Equal("10.0.0.9", moved.Validators[3].Address.Host);
    }

    [Fact]
    public void Hexadecimal_keys_are_case_insensitive()
    {
        var capital = With(validators: _genesis.Validators.Select(v => v with { IdentityKey = v.IdentityKey.ToUpperInvariant() }));

        Assert.Equal(_genesis.ChainId, capital.ChainId);
    }

    [Theory]
    [InlineData("version", "2", "version is 2; allowed: 1")]
    [InlineData("version", "\"1\"", "version is the text \"1\"; allowed: 1")]
    [InlineData("version", null, "version is missing")]
    [InlineData("chain", "\"\"", "chain is \"\"; allowed: 1 to 64 letters, digits, dots, hyphens and underscores")]
    [InlineData("chain", "\"a b\\n\"", "chain is \"a b?\"; allowed: 1 to 64 letters, digits, dots, hyphens and underscores")]
    [InlineData("chain", "7", "chain is 7; allowed: a text")]
    [InlineData("protocol", "\"pbft\"", "protocol is \"pbft\"; allowed: ")]
    [InlineData("leaders", "\"none\"", "leaders is \"none\"; allowed: round-robin")]
    [InlineData("signatures", "\"rsa\"", "signatures is \"rsa\"; allowed: ed25519")]
    [InlineData("limits", "[]", "limits is a list; allowed: an object")]
    [InlineData("limits.maxBlockBytes", "10", "limits.maxBlockBytes is 10; allowed: 1024 to 16777216")]
    [InlineData("limits.maxBlockBytes", "1.5", "limits.maxBlockBytes is 1.5; allowed: 1024 to 16777216")]
    [InlineData("limits.maxBlockCommands", "\"n/a\"", "limits.maxBlockCommands is the text \"n/a\"; allowed: 1 to 1000000")]
    [InlineData("limits.maxBlocks", "10", "limits.maxBlocks is not a known key; allowed: maxBlockCommands, maxBlockBytes, maxCommandBytes, clientWindow, maxSessions")]
    [InlineData("clients", "{ \"authorities\": [] }", "clients.authorities is an empty list; allowed: 1 to 64 Ed25519 public keys")]
    [InlineData(
        "clients", "{ \"authorities\": [\"00\"] }",
        "clients.authorities is \"00\"; allowed: Ed25519 public keys, 64 hexadecimal digits")]
    [InlineData(
        "clients", "\"closed\"",
        "clients is \"closed\"; allowed: open, an object with authorities, or no such key where clients do not sign")]
    [InlineData("clients", "1", "clients is 1; allowed: a text")]
    [InlineData("blocks", "4", "blocks is 4; allowed: 3")]
    [InlineData("limits.maxSessions", null, "limits.maxSessions is missing")]
    [InlineData("colour", "1", "colour is not a known key; allowed: version, chain, protocol, leaders, signatures, limits, blocks, typedFormat, stateMachine, owners, checkpoints, clients, validators")]
    [InlineData("validators", "[]", "validators is a list of 0; allowed: a list of 1 to 256 objects")]
    [InlineData("validators", "[3]", "validators[0] is 3; allowed: an object")]
    [InlineData("validators.1.index", "2", "validators[1].index is 2; allowed: 1, the position in the list")]
    [InlineData("validators.1.index", "-1", "validators[1].index is -1; allowed: 0 to 255")]
    [InlineData("validators.1.identityKey", "\"xyz\"", "validators[1].identityKey is \"xyz\"; allowed: an Ed25519 public key, 64 hexadecimal digits")]
    [InlineData("validators.1.shareKey", "\"\"", "validators[1].shareKey is \"\"; allowed: a public key of ed25519, 64 hexadecimal digits")]
    [InlineData("validators.1.host", "\"a b\"", "validators[1].host is \"a b\"; allowed: a host name or an IP address")]
    [InlineData("validators.1.clientPort", "0", "validators[1].clientPort is 0; allowed: 1 to 65535")]
    [InlineData("validators.1.clientPort", "65536", "validators[1].clientPort is 65536; allowed: 1 to 65535")]
    [InlineData("validators.1.opsPort", "4053", "validators[1].opsPort is 127.0.0.1:4053; allowed: a unique value, and this one is already used by validators[0].opsPort")]
    [InlineData("validators.1.name", "\"x\"", "validators[1].name is not a known key; allowed: ")]
    public void A_malformed_genesis_gives_a_one_line_error_that_says_what_is_wrong(string key, string? value, string expected)
    {
        var root = JsonNode.Parse(Saved())!;
        JsonEdit.Set(root, key, value);

        var message = ProblemWith(root.ToJsonString());

        Assert.StartsWith($"{FilePath}: {expected}", message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Fact]
    public void One_key_serves_one_purpose_of_one_validator()
    {
        var root = JsonNode.Parse(Saved())!;
        root["validators"]![1]!["shareKey"] = root["validators"]![0]!["identityKey"]!.GetValue<string>();

        Assert.Contains("validators[1].shareKey is ", ProblemWith(root.ToJsonString()), StringComparison.Ordinal);
        Assert.Contains("already used by validators[0].identityKey", ProblemWith(root.ToJsonString()), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "the file is not JSON: ")]
    [InlineData("{", "the file is not JSON: ")]
    [InlineData("[]", "the file holds a list; allowed: one JSON object")]
    [InlineData("{\"version\":1,\"version\":1}", "the file is not JSON: ")]
    [InlineData("{\"version\":1,\"chain\":\"\\ud800\"}", "the file is not JSON: ")]
    public void A_file_that_is_not_one_json_object_gives_a_one_line_error(string content, string expected)
    {
        var message = ProblemWith(content);

        Assert.StartsWith($"{FilePath}: {expected}", message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', message);
    }

    [Fact]
    public void A_genesis_file_over_one_mebibyte_is_refused() => Assert.Equal(
        $"{FilePath}: the file is longer than the limit of 33554432 bytes", ProblemWith(Saved() + new string(' ', 32 * Genesis.MaxFileBytes)));

    [Fact]
    public void A_file_that_cannot_be_read_or_written_gives_a_one_line_error()
    {
        var nowhere = _directory.File("none/genesis.json");

        Assert.Equal($"{nowhere}: cannot read the file: there is no such file", Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(nowhere)).Message);
        Assert.Throws<ConfigurationProblemException>(() => _genesis.Save(nowhere));
        Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(""));
        Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(Path.GetDirectoryName(FilePath)!));
    }

    [Fact]
    public void A_damaged_genesis_file_loads_or_gives_a_one_line_error()
    {
        var saved = System.Text.Encoding.UTF8.GetBytes(Saved());
        Gen.Select(Gen.Int[0, saved.Length - 1], Gen.Byte).Sample(
            (position, value) =>
            {
                var damaged = (byte[])saved.Clone();
                damaged[position] = value;
                if (Record.Exception(() => GenesisFile.Decode("f", damaged)) is { } e)
                    Assert.DoesNotContain('\n', Assert.IsType<ConfigurationProblemException>(e).Message);
            },
            iter: TestDepth.Of(300),
            threads: 1);
    }

    [Fact]
    public void Key_generation_validates_its_arguments()
    {
        Assert.Throws<ConfigurationProblemException>(() => KeyGenerator.Create("test", 0));
        Assert.Throws<ConfigurationProblemException>(() => KeyGenerator.Create("test", Committee.MaxSize + 1));
        Assert.Throws<ConfigurationProblemException>(() => KeyGenerator.Create("test", 4, new() { Signatures = "rsa" }));
        Assert.NotEqual(KeyGenerator.Create("test", 1).Genesis.ChainId, KeyGenerator.Create("test", 1).Genesis.ChainId);
    }

    private Genesis With(string? chain = null, ProtocolLimits? limits = null, IEnumerable<Validator>? validators = null) => Genesis.Create(
        chain ?? _genesis.Chain, _genesis.Protocol, _genesis.Leaders, _genesis.Signatures, limits ?? _genesis.Limits, validators ?? _genesis.Validators);

    private string Saved()
    {
        _genesis.Save(FilePath);
        return File.ReadAllText(FilePath);
    }

    private string ProblemWith(string content)
    {
        File.WriteAllText(FilePath, content);
        return Assert.Throws<ConfigurationProblemException>(() => Genesis.Load(FilePath)).Message;
    }
}

internal static class JsonEdit
{
    /// <summary>Sets, adds or (null) removes what a path like <c>validators.1.index</c> leads to.</summary>
    public static void Set(JsonNode root, string path, string? value)
    {
        var steps = path.Split('.');
        var parent = steps[..^1].Aggregate(root, (node, step) => int.TryParse(step, out var i) ? node[i]! : node[step]!).AsObject();
        if (value is null)
            parent.Remove(steps[^1]);
        else
            parent[steps[^1]] = JsonNode.Parse(value);
    }
}
