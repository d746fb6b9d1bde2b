using System.Text.Json.Nodes;
using HotStuff.Crypto;
using HotStuff.Host.Tests.Terminals;

namespace HotStuff.Host.Tests.Running;

/// <summary>An operator sees what a draft changes, and signs nothing else.</summary>
[Trait("Run", "long")]
public sealed class InformedApprovalTests : IAsyncLifetime
{
    private readonly PlainClusterUnderTest _cluster = new() { Replicas = 1 };

    private string Draft => _cluster.File("next.json");

    private string Key => _cluster.File("replica-0.key");

    private EpochConfiguration First => EpochConfiguration.Of(Genesis.Load(_cluster.File("genesis.json")));

    public Task InitializeAsync() => _cluster.PrepareAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Changes_are_listed_against_the_verified_current_epoch_and_shown_while_pending()
    {
        (await _cluster.UpAsync()).Succeeded();
        var drafted = await _cluster.RunAsync("epoch", "draft", "--batch", "1000", "--out", Draft);
        Assert.Contains("commands per block: 4000 -> 1000", drafted.Succeeded(), StringComparison.Ordinal);
        (await ApproveAsync("--yes")).Succeeded();
        (await _cluster.RunAsync("epoch", "submit", Draft)).Succeeded();
        var current = NextEpoch.Load(Draft).Configuration;

        // Compared with the genesis file, this change would be invisible.
        const string Change = "changes from epoch 1:\n  changed  commands per block: 1000 -> 4000\n";
        File.Delete(Draft);
        (await _cluster.RunAsync("epoch", "draft", "--batch", "4000", "--add", "1", "--out", Draft)).Succeeded();
        Assert.Contains(Change, (await _cluster.RunAsync("epoch", "review", Draft)).Succeeded(), StringComparison.Ordinal);
        Assert.Empty(NextEpoch.Load(Draft).Approvals);
        Assert.Contains(Change, (await ApproveAsync("--yes")).Succeeded(), StringComparison.Ordinal);

        (await _cluster.RunAsync("epoch", "submit", Draft)).FailedWith(1);
        var pending = $"pending according to r0: epoch 2, digest {NextEpoch.Load(Draft).Digest}\n{Change}";
        await Eventually.Holds(async () => (await _cluster.RunAsync("epoch", "status")).Output.Contains(pending, StringComparison.Ordinal));

        var withdrawn = await _cluster.RunAsync("epoch", "withdraw", Draft, "--key", _cluster.File("replica-0.key"));
        Assert.EndsWith("is withdrawn on r0\n", withdrawn.Succeeded(), StringComparison.Ordinal);
        Assert.Contains("was withdrawn", (await _cluster.RunAsync("epoch", "submit", Draft)).FailedWith(1), StringComparison.Ordinal);

        (await _cluster.RunAsync("status", "--json", _cluster.File("status.json"))).Succeeded();
        Assert.Equal(1, (int)JsonNode.Parse(await File.ReadAllTextAsync(_cluster.File("status.json")))![0]!["rules"]!);

        NextEpoch.Draft(NextEpoch.Draft(current).Configuration).Save(Draft);
        Assert.EndsWith("it is for epoch 3, and epoch 2 comes next", (await ApproveAsync("--yes")).FailedWith(2), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Without_the_current_epoch_a_script_sees_all_terms_and_still_signs()
    {
        NextEpoch.Draft(NextEpoch.Draft(First).Configuration).Save(Draft);

        var named = await ApproveAsync("--yes", "--dir", _cluster.Path);
        Assert.StartsWith("hotstuff: epoch 1 could not be verified", named.FailedWith(1), StringComparison.Ordinal);
        Assert.Empty(NextEpoch.Load(Draft).Approvals);

        var output = (await ApproveAsync("--yes")).Succeeded();
        Assert.Contains("  r0 host: 127.0.0.1\n", output, StringComparison.Ordinal);
        Assert.Contains("warning: the changes cannot be listed", output, StringComparison.Ordinal);
        Assert.Single(NextEpoch.Load(Draft).Approvals);
    }

    [Fact]
    public async Task A_genesis_file_that_came_with_the_draft_does_not_hide_a_changed_host()
    {
        var inbox = Directory.CreateDirectory(_cluster.File("inbox")).FullName;
        NextEpoch.Draft(First).Save(Draft);
        foreach (var name in (string[])["genesis.json", "next.json"])
        {
            var text = await File.ReadAllTextAsync(_cluster.File(name));
            await File.WriteAllTextAsync(Path.Combine(inbox, name), text.Replace("127.0.0.1", "localhost", StringComparison.Ordinal));
        }

        var approved = await Tool.RunAsync("epoch", "approve", Path.Combine(inbox, "next.json"), "--key", Key, "--yes");

        Assert.Contains("r0 host: 127.0.0.1 -> localhost", approved.Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_that_names_the_reviewed_digest_signs_no_other_file()
    {
        var reviewed = NextEpoch.Draft(First, protocol: "chained");
        NextEpoch.Draft(First, protocol: "basic").Save(Draft);

        (await ApproveAsync("--digest", $"{reviewed.Digest}")).FailedWith(1);
        Assert.Empty(NextEpoch.Load(Draft).Approvals);

        reviewed.Save(Draft);
        Assert.EndsWith("approved by r0\n", (await ApproveAsync("--digest", $"{reviewed.Digest}")).Succeeded(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_script_without_a_digest_or_yes_signs_nothing_with_a_key_or_through_a_node()
    {
        await StartWithCommandPortAsync();
        var draft = NextEpoch.Draft(First, protocol: "chained");
        draft.Save(Draft);
        using var piped = HotStuffProcess.Start("pbm", "--dir", _cluster.Path);
        await piped.StandardInput.WriteLineAsync("epoch approve next.json");
        piped.StandardInput.Close();
        await piped.WaitForExitAsync().Soon();

        var withKey = await HotStuffProcess.RunAsync("epoch", "approve", Draft, "--key", Key);
        var throughNode = await HotStuffProcess.RunAsync("pbm", "--dir", _cluster.Path, "epoch", "approve", "next.json");

        Assert.Equal(1, piped.ExitCode);
        Assert.All([withKey, throughNode], result => Assert.Equal($"hotstuff: {Confirmation.Missing}", result.FailedWith(1)));
        Assert.Empty(NextEpoch.Load(Draft).Approvals);
        (await _cluster.RunAsync("pbm", "epoch", "approve", "next.json", "--digest", $"{draft.Digest}")).Succeeded();
        Assert.Single(NextEpoch.Load(Draft).Approvals);
    }

    [TerminalFact]
    public async Task A_terminal_asks_and_signs_what_it_showed()
    {
        var line = $"epoch approve {Draft} --key {Key}";

        Assert.Equal(1, await AnswerAsync(line, "no", swaps: false));
        Assert.Empty(NextEpoch.Load(Draft).Approvals);

        Assert.Equal(0, await AnswerAsync(line, "yes", swaps: true));
        var signed = NextEpoch.Load(Draft);
        Assert.Equal(("chained", null), (signed.Configuration.Protocol, signed.Problem(First)));
    }

    [TerminalFact]
    public async Task Through_a_node_a_terminal_asks_and_a_file_that_was_replaced_meanwhile_is_not_signed()
    {
        await StartWithCommandPortAsync();
        var line = $"pbm --dir {_cluster.Path} epoch approve next.json";

        Assert.Equal(1, await AnswerAsync(line, "no", swaps: false));
        Assert.Empty(NextEpoch.Load(Draft).Approvals);
        Assert.Equal(1, await AnswerAsync(line, "yes", swaps: true));
        Assert.Empty(NextEpoch.Load(Draft).Approvals);
        Assert.Equal(0, await AnswerAsync(line, "yes", swaps: false));
        Assert.Null(NextEpoch.Load(Draft).Problem(First));
    }

    [Fact]
    public async Task The_directory_selects_the_node_and_never_one_of_another_chain()
    {
        await StartWithCommandPortAsync();
        var other = Directory.CreateDirectory(_cluster.File("other")).FullName;
        KeyGenerator.Create(First.Chain, 1, address: PortPlan.From(_cluster.BasePort).Local).Genesis.Save(Path.Combine(other, "genesis.json"));

        var wrong = await Tool.RunAsync("pbm", "--dir", other, "hotstuff", "pause");

        Assert.Contains("is not r0 of the folder's chain", wrong.FailedWith(2), StringComparison.Ordinal);
        Assert.Contains("changes from epoch 0:", (await _cluster.RunAsync("pbm", "epoch", "draft", "-p", "basic")).Succeeded(), StringComparison.Ordinal);
    }

    private Task<ProcessResult> ApproveAsync(params string[] options) =>
        Tool.RunAsync(["epoch", "approve", Draft, "--key", Key, .. options]);

    private async Task StartWithCommandPortAsync()
    {
        await File.WriteAllTextAsync(_cluster.File("node.conf"), "hotstuff { ops.enabled = off, http.enabled = off }");
        (await _cluster.UpAsync()).Succeeded();
    }

    /// <summary>Answers the question about a draft, optionally after replacing the file. Returns the exit code.</summary>
    private async Task<int> AnswerAsync(string line, string answer, bool swaps)
    {
        NextEpoch.Draft(First, protocol: "chained").Save(Draft);
        using var terminal = TerminalProcess.Start(120, 40, $"exec hotstuff {line}");
        await Processes.LineWithAsync(terminal.StandardOutput, "protocol: hotstuff2 -> chained");
        if (swaps)
            NextEpoch.Draft(First, protocol: "basic").Save(Draft);
        await terminal.StandardInput.WriteAsync($"{answer}\r");
        await terminal.StandardInput.FlushAsync();
        await terminal.StandardOutput.ReadToEndAsync().WaitAsync(RunningCluster.Bound);
        await terminal.WaitForExitAsync().WaitAsync(RunningCluster.Bound);
        return terminal.ExitCode;
    }
}
