using System.Diagnostics;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Signer;

namespace HotStuff.Released.Tests;

/// <summary>Opens the files with which four owners founded and ran a chain with version 0.3.0, and others with 0.4.0 to 0.7.0.</summary>
/// <remarks>
/// Gamma has a signer process. Alpha gave grants to alice and bob, and revoked bob's. The provisioned certificates expire around 2037.
/// In data formats 5 and 6, alpha first replaced its authority, which had signed the grant of the client <c>retired</c>. In format 6, a
/// salvage did that, and also revoked the client <c>stolen</c> of beta. In format 8, the signer has a Unix socket, and alpha has never run.
/// </remarks>
[Collection(StoredFiles.FixedPorts)]
public sealed class StoredMemberTests : IAsyncLifetime
{
    private static readonly string[] Owners = ["alpha", "beta", "delta", "gamma"];

    private readonly TemporaryDirectory _files = new();
    private readonly List<TestProcess> _processes = [];
    private string _chain = "";

    private string GenesisFile => $"{_chain}/genesis.json";

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public async Task Member_files_assemble_to_the_same_validators_and_authorities(int format)
    {
        Extract(format);
        var file = _files.File("genesis.json");

        (await Tool.RunAsync(
            ["member", "assemble", .. Owners.Select(owner => $"{_chain}/{owner}.member.json"), "--chain", "new", "--machine", "kv", "--out", file])).Succeeded();

        var (released, assembled) = (Genesis.Load(GenesisFile), Genesis.Load(file));
        Assert.Equal(released.Validators.AsEnumerable(), assembled.Validators.AsEnumerable());
        Assert.Equal(released.Limits.Authorities, assembled.Limits.Authorities);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    [InlineData(8)]
    public async Task A_member_finds_its_keys_and_the_same_fingerprint_in_the_genesis_file(int format)
    {
        Extract(format);
        var expected = await File.ReadAllLinesAsync($"{_chain}/alpha/check.expected");

        var check = await Tool.RunAsync("member", "check", GenesisFile, "--key", $"{_chain}/alpha/member.key");

        var fingerprint = expected.Single(line => line.StartsWith("fingerprint: ", StringComparison.Ordinal));
        Assert.Contains(fingerprint, check.Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_signer_remembers_its_vote_from_after_a_salvage()
    {
        Extract(format: 6);
        var owner = new RecordOwner(Genesis.Load(GenesisFile).ChainId, new ReplicaId(3));

        using var signed = SigningRecordFile.Open($"{_chain}/gamma/production/127.0.0.1/signer/signer", owner);

        Assert.Equal(new Epoch(1), signed.Record.LastVote?.Epoch);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(7)]
    [InlineData(8)]
    [Trait("Run", "long")]
    public Task Provisioned_folders_start_with_their_data_and_keep_grants_and_revocations(int format) => StartAndCheckRightsAsync(format);

    // Without gamma, the quorum needs alpha.
    [Fact]
    [Trait("Run", "long")]
    public async Task A_provisioned_folder_that_has_never_run_votes_and_uses_up_its_first_start_file()
    {
        Extract(format: 8);
        var mark = $"{_chain}/alpha/production/127.0.0.1/node/replica-0.key.first-start";
        Assert.True(File.Exists(mark));

        foreach (var owner in Owners[..3])
            Start(owner, "node", "--config", "replica.conf");

        await Eventually.Holds(async () => (await RunAsAsync("alice", "put", "orders/new", "jam")).ExitCode == 0);
        Assert.False(File.Exists(mark));
    }

    // The draft was pending when the chain stopped, with the approvals of alpha and beta.
    [Theory]
    [InlineData(5, "99fe58a132a5fb389ad5d165d97f4fc01a0aee30a13aa078c35dd266a7c094c3")]
    [InlineData(6, "fb4fd95b8f1723fbbb9dc3877c5cd5eb82260d3f0082670fab723ef1433fa35f")]
    [Trait("Run", "long")]
    public async Task Provisioned_folders_also_keep_a_replaced_authority_and_accept_the_approvals_of_a_pending_change(int format, string idOfAlpha)
    {
        await StartAndCheckRightsAsync(format);
        var draft = $"{_chain}/epoch-2.json";

        Assert.Contains("no authority of this epoch", (await RunAsAsync("retired", "get", "orders/alice")).FailedWith(1), StringComparison.Ordinal);
        if (format >= 6)
            Assert.Contains("revoked", (await RunAsAsync("stolen", "get", "orders/alice")).FailedWith(1), StringComparison.Ordinal);

        (await RunAsync("epoch", "approve", draft, "--key", $"{_chain}/delta/replica-2.key", "--yes")).Succeeded();
        (await RunAsync("epoch", "submit", draft)).Succeeded();

        var status = (await RunAsync("epoch", "status")).Succeeded();
        Assert.StartsWith("epoch 2: ", status, StringComparison.Ordinal);
        Assert.Contains($"id of alpha: {idOfAlpha}", status, StringComparison.Ordinal);
    }

    /// <inheritdoc/>
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task DisposeAsync()
    {
        foreach (var process in _processes)
        {
            process.Kill();
            await process.WaitForExitAsync();
            process.Dispose();
        }

        _files.Dispose();
    }

    private void Extract(int format) => _chain = _files.Extract($"format-{format}/members");

    private async Task StartAndCheckRightsAsync(int format)
    {
        Extract(format);

        // Without alpha, the quorum needs gamma and its signer.
        Start("gamma", "signer", "@signer.options");
        foreach (var owner in Owners[1..])
            Start(owner, "node", "--config", "replica.conf");

        await Eventually.Holds(async () => (await RunAsAsync("alice", "put", "orders/new", "jam")).ExitCode == 0);

        Assert.Equal(
            "orders/alice\ttea\norders/bob\ttea\norders/last\tmilk\norders/new\tjam\n",
            (await RunAsAsync("alice", "scan", "orders/")).Succeeded(),
            ignoreLineEndingDifferences: true);
        Assert.Contains("denied", (await RunAsAsync("alice", "put", "other", "jam")).FailedWith(1), StringComparison.Ordinal);
        Assert.Contains("revoked", (await RunAsAsync("bob", "get", "orders/bob")).FailedWith(1), StringComparison.Ordinal);
    }

    // A provisioned folder is named after the command that runs in it.
    private void Start(string owner, params string[] arguments) =>
        _processes.Add(TestProcess.Start(new ProcessStartInfo(Path.Combine(HotStuffProcess.Folder, "hotstuff"), arguments)
        {
            WorkingDirectory = $"{_chain}/{owner}/production/127.0.0.1/{arguments[0]}",
        }));

    private Task<ProcessResult> RunAsync(params string[] arguments) =>
        Tool.RunAsync(Eventually.Deadline, [.. arguments, "--genesis", GenesisFile]);

    private Task<ProcessResult> RunAsAsync(string client, params string[] arguments) =>
        RunAsync(["kv", .. arguments, "--client-key", $"{_chain}/{client}.key", "--grant", $"{_chain}/{client}.grant"]);
}
