using HotStuff.Cluster;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.Operator.Tests;

/// <summary>How operators change the epoch through a node.</summary>
[Trait("Run", "long")]
public sealed class EpochPaletteTests : PaletteTest, IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("hotstuff-epochs-").FullName;

    public EpochPaletteTests() => Node.KeyFile = Path.Combine(_directory, "replica-1.key");

    private EpochConfiguration Current => EpochConfiguration.Of(Node.Genesis);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_epoch_is_shown_with_its_connected_replicas_and_followers()
    {
        var next = Replace(Node.Genesis.Validators[0].Replica);
        Node.Neighbours = new EpochNeighbours([], Height.Genesis, next.Configuration);

        Assert.Equal(
            [
                "epoch                     0",
                "validators                [r0,r1,r2,r3]",
                "observers                 []",
                "replica                   r1",
                "height                    13",
                "connected                 [r0,r2]",
                "new in next epoch         [r4]",
                "following                 []",
                "left                      []",
                "left may be switched off  -",
                $"pending                   epoch 1, digest {next.Digest}",
            ],
            await LinesAsync("epoch status"));

        Node.Self = new ReplicaId(4);
        Assert.Contains("following                 [r4]", await LinesAsync("epoch status"));
    }

    [Fact]
    public async Task A_draft_can_add_an_observer_with_its_key_file()
    {
        await LinesAsync("epoch draft --add 1 --as-observers --hosts audit.example --open");

        var next = NextEpoch.Load(Path.Combine(_directory, "epoch-1.json")).Configuration;
        Assert.Equal(Current.Committee.Validators, next.Committee.Validators);
        ReplicaKeyFile.Load(Path.Combine(_directory, "replica-4.key"), next).Dispose();
    }

    [Fact]
    public async Task Mutating_commands_are_logged()
    {
        Save(Approve(Draft("chained"), 0, 1, 2), "approved.json");
        string[] changes = ["epoch draft -p chained", "epoch approve epoch-1.json", "epoch submit approved.json"];
        foreach (var line in changes.Append("epoch status"))
            await LinesAsync(line);
        Log.Lines.Complete();

        Assert.Equal(changes.Select(line => $"operator at here: {line}"), await Log.TailAsync(10).ToArrayAsync());
    }

    [Fact]
    public async Task A_replica_that_left_may_be_shut_down_when_a_quorum_has_a_later_snapshot()
    {
        Node.Neighbours = new EpochNeighbours([new ReplicaId(7)], new Height(12), null);

        Node.Status = Node.Status with { Checkpoint = new Height(12) };
        Assert.Equal("r7 must stay for now: the others may need blocks that only they have", (await LinesAsync("epoch status"))[^1]);
        Node.Status = Node.Status with { Checkpoint = new Height(13) };
        Assert.Equal("r7 may be switched off", (await LinesAsync("epoch status"))[^1]);
        Assert.True((await ResultAsync("epoch status")).Data["leftMayBeSwitchedOff"]!.GetValue<bool>());
    }

    [Fact]
    public async Task The_node_approves_with_its_own_key_and_lists_the_missing_approvals()
    {
        var next = Draft("chained");
        var file = Save(next);

        Assert.Equal(
            [
                $"{file}: epoch 1 with r0, r1, r2, r3, digest {next.Digest}",
                "approved by r1",
                "changes from epoch 0:",
                "  changed  protocol: hotstuff2 -> chained",
                "1 of 3 required approvals with keys of epoch 0; missing: r0, r2, r3",
            ],
            await LinesAsync("epoch approve epoch-1.json"));
        Assert.Equal([new ReplicaId(1)], NextEpoch.Load(file).ApprovedBy(Current));

        Node.NewKeyFile = "replica-1.key.next";
        Assert.Equal(
            "replica-1.key.next: private, for r1 only; the node switches to it when epoch 1 starts",
            (await LinesAsync("epoch approve epoch-1.json"))[0]);
    }

    [Fact]
    public async Task Approvals_of_another_operators_file_are_taken_over()
    {
        var next = Draft("chained");
        var file = Save(next);
        Save(Approve(next, 2, 3), "from-bob.json");

        var lines = await LinesAsync($"epoch approve {file} -m from-bob.json");

        Assert.Equal(("approved by r1, r2, r3", "no approval is missing: 'epoch submit' starts the epoch"), (lines[1], lines[^1]));
        Save(Draft("basic"), "other.json");
        Assert.StartsWith("the files differ", await ProblemAsync($"epoch approve {file} -m other.json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_review_lists_the_changes_and_signs_nothing()
    {
        var next = Approve(Draft("chained"), 2);
        var file = Save(next);

        Assert.Equal(
            [
                $"{file}: epoch 1 with r0, r1, r2, r3, digest {next.Digest}",
                "approved by r2",
                "changes from epoch 0:",
                "  changed  protocol: hotstuff2 -> chained",
            ],
            await LinesAsync("epoch review epoch-1.json"));
        Assert.Equal([new ReplicaId(2)], NextEpoch.Load(file).Approvers);
    }

    [Fact]
    public async Task A_file_that_was_replaced_after_its_review_is_not_approved()
    {
        var reviewed = Draft("chained");
        var file = Save(Draft("basic"));

        var problem = await ProblemAsync($"epoch approve epoch-1.json --digest {reviewed.Digest}");

        Assert.EndsWith("so nothing was signed; review the file again", problem, StringComparison.Ordinal);
        Assert.Empty(NextEpoch.Load(file).Approvals);
        Save(reviewed);
        Assert.Contains("approved by r1", await LinesAsync($"epoch approve epoch-1.json --digest {reviewed.Digest}"));
    }

    [Fact]
    public async Task A_draft_that_vouches_for_an_owner_is_signed_only_if_the_operator_names_that_owner()
    {
        var terms = NextEpoch.Draft(Current).Configuration.Terms;
        var limits = terms.Limits with { Owners = new([new ListedOwner(new string('a', 64), "alpha", [], [new(1)])]) };
        Save(NextEpoch.After(Current, terms with { Limits = limits, Vouched = ["alpha"] }));

        Assert.EndsWith("add --vouch-for alpha", await ProblemAsync("epoch approve epoch-1.json"), StringComparison.Ordinal);
        Assert.Contains("approved by r1", await LinesAsync("epoch approve epoch-1.json --vouch-for alpha"));
    }

    [Fact]
    public async Task A_draft_for_a_distant_epoch_is_not_compared_with_the_current_one()
    {
        Save(NextEpoch.Draft(Draft("chained").Configuration, protocol: "hotstuff2"));

        Assert.EndsWith("it is for epoch 2, and epoch 1 comes next", await ProblemAsync("epoch review epoch-1.json"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Nothing_is_drafted_unless_a_quorum_confirms_the_epoch_of_the_node()
    {
        Node.Others = new ChainStatus(Current, [Node.Status, Node.Status, null, null]);
        Assert.StartsWith("epoch 0 may not be the current one", await ProblemAsync("epoch draft -a 1"), StringComparison.Ordinal);

        var later = Node.Status with { Epoch = new Epoch(1) };
        Node.Others = new ChainStatus(Draft("chained").Configuration, [later, Node.Status, later, later]);
        Assert.StartsWith("r1 is in epoch 0, but epoch 1 has begun", await ProblemAsync("epoch draft -a 1"), StringComparison.Ordinal);
        Assert.Empty(Directory.GetFiles(_directory));
    }

    [Theory]
    [InlineData("epoch review")]
    [InlineData("epoch approve")]
    [InlineData("epoch submit")]
    public async Task Only_files_beside_the_key_file_are_read(string command)
    {
        var elsewhere = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, "below")).FullName, "epoch-1.json");
        Draft("chained").Save(elsewhere);

        foreach (var name in (string[])[elsewhere, "below/epoch-1.json", "../epoch-1.json"])
        {
            Assert.Equal(
                $"FILE is '{name}'; allowed: files in {_directory}, beside replica-1.key",
                await UsageProblemAsync($"{command} {name}"));
        }

        Assert.Equal($"{Path.Combine(_directory, "epoch-1.json")}: cannot read the file: there is no such file", await ProblemAsync($"{command} epoch-1.json"));
        Assert.Empty(Node.Done);
    }

    [Fact]
    public async Task An_epoch_is_submitted_or_its_missing_approvals_are_reported()
    {
        var next = Draft("chained");
        Save(next);
        Node.ProposalProblem = next.Problem(Current);
        Assert.Equal(
            "0 of 3 required approvals with keys of epoch 0; missing: r0, r1, r2, r3", await ProblemAsync("epoch submit epoch-1.json"));

        Save(Approve(next, 0, 1, 2));
        Node.ProposalProblem = null;
        Assert.Equal(["epoch 1 was submitted; 'epoch status' shows when it has begun"], await LinesAsync("epoch submit epoch-1.json"));
        Assert.Equal(["propose 1"], Node.Done);
    }

    [Fact]
    public async Task New_replicas_may_follow_once_more_than_f_current_ones_have_approved()
    {
        var next = Replace(new ReplicaId(3));
        Save(Approve(next, 0));
        Assert.EndsWith("once it is submitted with 2 approvals", await ProblemAsync("epoch submit epoch-1.json"), StringComparison.Ordinal);
        Assert.Empty(Node.Done);

        Save(Approve(next, 0, 1));

        var problem = await ProblemAsync("epoch submit epoch-1.json");
        Assert.EndsWith("; r4 may follow the chain now: start it with this file", problem, StringComparison.Ordinal);
        Assert.Equal(["announce 1"], Node.Done);
    }

    [Fact]
    public async Task A_draft_has_new_replicas_with_keys_beside_it()
    {
        var lines = await LinesAsync("epoch draft --replace 3 --hosts e.example --open --protocol chained");

        var next = NextEpoch.Load(Path.Combine(_directory, "epoch-1.json"));
        Assert.Equal(
            [
                $"{Path.Combine(_directory, "epoch-1.json")}: epoch 1 with r0, r1, r2, r4, digest {next.Digest}",
                $"{Path.Combine(_directory, "replica-4.key")}: private, for r4 only",
            ],
            lines[..2]);
        Assert.StartsWith("r4: on e.example with the ports 5053 (replicas), ", lines[2], StringComparison.Ordinal);
        Assert.Contains("  added    r4 host: e.example", lines);
        Assert.Equal(("chained", "e.example"), (next.Configuration.Protocol, next.Configuration.Validators[3].Address.Host));
        ReplicaKeyFile.Load(Path.Combine(_directory, "replica-4.key"), next.Configuration).Dispose();
        Assert.StartsWith(
            $"{Path.Combine(_directory, "epoch-1.json")}: the file already exists; remove it if ", await ProblemAsync("epoch draft -a 1"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-r 3 -k 3", "replica 3 is named twice; it may appear only once across --replace, --remove, --rotate and --promote")]
    [InlineData("-d 9", "--remove has '9'; allowed: numbers of replicas: 0, 1, 2, 3")]
    [InlineData("-a 2 -n e.example", "--hosts names 1 hosts; allowed: one for each of the 2 new replicas")]
    public async Task An_invalid_draft_writes_nothing(string options, string problem)
    {
        Assert.Equal(problem, await ProblemAsync($"epoch draft {options}"));
        Assert.Empty(Directory.GetFiles(_directory));
    }

    [Theory]
    [InlineData("", "no change was specified; use one of --replace, --add, --remove, --rotate, ")]
    [InlineData("-a 0", "-a is '0'; allowed: a whole number from 1 to ")]
    [InlineData("-a 1 -o ../epoch-1.json", "FILE is '../epoch-1.json'; allowed: files in ")]
    public async Task Invalid_draft_options_are_reported_as_usage_errors(string options, string problem) =>
        Assert.StartsWith(problem, await UsageProblemAsync($"epoch draft {options}"), StringComparison.Ordinal);

    private NextEpoch Draft(string protocol) => NextEpoch.Draft(Current, protocol: protocol);

    private NextEpoch Replace(ReplicaId gone)
    {
        var joining = ReplicaKeys.Create(Current, new ReplicaId(4)).Describe(PortPlan.Default.Local(4));
        return NextEpoch.Draft(Current, Current.Validators.Where(old => old.Replica != gone).Append(joining));
    }

    private NextEpoch Approve(NextEpoch next, params int[] replicas) =>
        replicas.Aggregate(next, (approved, replica) => approved.Approve(Node.Keys[replica].CreateSigner()));

    private string Save(NextEpoch next, string name = "epoch-1.json")
    {
        var file = Path.Combine(_directory, name);
        next.Save(file);
        return file;
    }
}
