using HotStuff.Cluster;
using HotStuff.Consensus;

namespace HotStuff.Operator.Tests;

/// <summary>The output and effects of each command, without a network.</summary>
public sealed class PaletteTests : PaletteTest
{
    [Fact]
    public async Task Status_shows_the_state_of_the_replica()
    {
        Node.Status = Node.Status with { RulesVersion = 2 };

        var lines = await LinesAsync("hotstuff status");

        Assert.Contains("rules              2", lines);
        Assert.Contains("replica            r1", lines);
        Assert.Contains("state              running", lines);
        Assert.Contains("executed height    13", lines);
        Assert.Contains("state digest       -", lines);
        Assert.Contains($"state digest       {new string('0', 8)}", await LinesAsync("hotstuff status --digest"));
    }

    [Fact]
    public async Task Inspect_values_lists_the_missing_ones_first_and_continues_after_the_list_has_changed()
    {
        Assert.Equal("this node has no private values", await ProblemAsync("inspect values"));
        var ids = Enumerable.Range(1, 3).Select(i => new Guid(i, 0, 0, new byte[8])).ToArray();
        ListedValue[] values = [new("alpha", ids[0], DateTimeOffset.UnixEpoch), new("beta", ids[2], null), new("beta", ids[1], null)];
        Node.Counters.Values = new(Missing: 9, SetAside: 1, [], values);

        var first = await ResultAsync("inspect values -n 1");
        Node.Counters.Values = new(Missing: 1, SetAside: 1, [], values[..2]);

        Assert.Equal($"{ids[1]}", (string?)Assert.Single(first.Data["items"]!.AsArray())!["id"]);
        Assert.StartsWith("9 missing and 1 set aside, of which the host lists 3; for more values, repeat", first.Note, StringComparison.Ordinal);
        Assert.Equal(
            [
                "state     sender  id                                    kept until",
                $"missing   beta    {ids[2]}  -",
                $"setAside  alpha   {ids[0]}  1970-01-01T00:00:00.000Z",
                "1 missing and 1 set aside",
            ],
            await LinesAsync($"inspect values -c {first.Data["next"]}"));
        Assert.Contains("the cursor '7' is not from this list", await UsageProblemAsync("inspect values -c 7"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task View_and_leader_are_shown_with_the_addresses_of_the_leader()
    {
        Assert.Equal(
            ["view                 17", "leader               r2", "highest certificate  16", "locked view          15", "committed height     14", "timeouts             3"],
            await LinesAsync("hotstuff view"));
        Assert.Equal(
            ["leader        r2", "view          17", "is this node  no", "clients       127.0.0.1:6055", "commands      127.0.0.1:9112"],
            await LinesAsync("hotstuff leader"));
    }

    [Fact]
    public async Task Peers_are_listed_with_their_authentication_state() => Assert.Equal(
        [
            "replica  address         proven",
            "r0       127.0.0.1:5053  yes",
            "r2       127.0.0.1:5055  yes",
            "r3       127.0.0.1:5056  no",
            "2 of 3 are authenticated; nothing was refused",
        ],
        await LinesAsync("hotstuff peers"));

    [Fact]
    public async Task Blocks_are_listed_and_no_more_than_asked_for()
    {
        Node.NewestBlocks = [Block(3, BlockState.Proposed), Block(2, BlockState.Locked), Block(1, BlockState.Committed)];

        Assert.Equal(
            [
                "height  view  block     parent    proposer  commands  bytes  state",
                "     3     4  00000000  00000000  r3               7    900  proposed",
                "     2     3  00000000  00000000  r2               7    900  locked",
            ],
            await LinesAsync("hotstuff blocks -n 2"));
        Assert.Equal(3, (await ResultAsync("hotstuff blocks")).Data.AsArray().Count);
        Assert.Equal(64, (await ResultAsync("hotstuff blocks")).Data[0]!["block"]!.GetValue<string>().Length);
        Assert.Equal("-n is '0'; allowed: a whole number from 1 to 1000", await UsageProblemAsync("hotstuff blocks -n 0"));
    }

    [Fact]
    public async Task Mempool_counts_the_items_pending_in_memory() => Assert.Equal(
        [
            "commands                 5", "command bytes            640", "uncommitted blocks       4", "shares                   6", "orphans                  1",
            "peer messages dropped    0", "client messages dropped  0",
        ],
        await LinesAsync("hotstuff mempool"));

    [Fact]
    public async Task The_replica_can_be_made_to_give_up_its_view()
    {
        Assert.Equal(["r1 gives up view 17 of leader r2; the others follow when a quorum does the same"], await LinesAsync("hotstuff timeout now"));
        Assert.Equal(["give up view"], Node.Done);
    }

    [Fact]
    public async Task Only_a_replica_without_data_that_knows_of_no_vote_founds_a_chain()
    {
        var protocol = new Consensus.ProtocolStatus(default, default, default, default, default, 0, 0, 0, 0);
        Node.Report = Node.Report! with { Protocol = protocol };
        Assert.Equal(["r1 needs no founding"], await LinesAsync("hotstuff found"));
        Node.Report = Node.Report with { Protocol = protocol with { IsBlank = true } };
        Assert.StartsWith("the chain has run before", await ProblemAsync("hotstuff found"), StringComparison.Ordinal);
        Assert.Empty(Node.Done);

        Node.Report = Node.Report with { Protocol = protocol with { IsBlank = true, MayFound = true } };
        await LinesAsync("hotstuff found");

        Assert.Equal(["found"], Node.Done);
    }

    [Fact]
    public async Task The_replica_can_be_paused_once_and_resumed_once()
    {
        Assert.Equal("r1 is not paused", await ProblemAsync("hotstuff resume"));
        await LinesAsync("hotstuff pause");
        Assert.Contains("state              paused", await LinesAsync("hotstuff status"));
        Assert.Equal("r1 is paused already", await ProblemAsync("hotstuff pause"));
        await LinesAsync("hotstuff resume");

        Assert.Equal(["pause", "resume"], Node.Done);
    }

    [Fact]
    public async Task The_process_is_killed_after_the_answer()
    {
        var result = await ResultAsync("hotstuff kill");

        Assert.Empty(Node.Done);
        result.Afterwards!();
        Assert.Equal(["kill"], Node.Done);
    }

    [Fact]
    public async Task Evidence_is_listed()
    {
        Assert.Equal(["no replica has contradicted itself"], await LinesAsync("hotstuff evidence"));

        Node.Evidence = [new DoubleProcess(new ReplicaId(2), 1, 2)];

        Assert.Equal("r2       two processes  -", (await LinesAsync("hotstuff evidence"))[1]);
    }

    [Fact]
    public async Task Actors_are_listed_by_path_as_deep_as_asked_for()
    {
        var all = await LinesAsync("actor hierarchy");

        Assert.Contains("akka://hotstuff/user", all);
        Assert.Contains("akka://hotstuff/system/deadLetterListener", await LinesAsync("actor hierarchy -s akka://hotstuff/system"));
        Assert.Equal(["akka://hotstuff/", "akka://hotstuff/system", "akka://hotstuff/user"], await LinesAsync("actor hierarchy -d 1"));
        Assert.Equal(["akka://hotstuff/user"], await LinesAsync("actor hierarchy -s /user -d 0"));
        Assert.StartsWith("there is no actor at '/nowhere'", await ProblemAsync("actor hierarchy -s /nowhere"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_actor_is_alive_only_if_it_runs()
    {
        Assert.Equal(["akka://hotstuff/user is alive"], await LinesAsync("actor alive -p /user"));
        Assert.StartsWith("there is no actor at '/user/x'", await ProblemAsync("actor alive -p /user/x"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Actor_systems_are_listed_with_their_addresses() =>
        Assert.StartsWith("hotstuff  akka://hotstuff ", (await LinesAsync("actor system"))[1], StringComparison.Ordinal);

    [Fact]
    public async Task Peeking_at_the_log_shows_its_last_lines_and_ends()
    {
        foreach (var line in (string[])["one", "two", "three"])
            Log.Note(line);

        Assert.Equal(["two", "three"], await LinesAsync("log peek -n 2"));
    }

    [Fact]
    public async Task Actors_are_counted_by_system()
    {
        var count = (await ResultAsync("actor hierarchy -d 100")).Data.AsArray().Count;

        Assert.Equal(["system    actors", $"hotstuff  {count,6}", $"Count: {count} actors"], await LinesAsync("actor count"));
    }

    [Fact]
    public async Task The_level_of_the_log_is_shown_and_changed()
    {
        Assert.Equal(["info"], await LinesAsync("log level"));
        Assert.Equal(["the log level is now debug; it was info"], await LinesAsync("log level debug"));

        Assert.Equal("debug", Log.Level);
        Assert.Equal(Akka.Event.LogLevel.DebugLevel, Node.ConsensusSystem.EventStream.LogLevel);
        Assert.Equal(["the log level is now warning; it was debug"], await LinesAsync("log level Warn"));
        Assert.Equal("LEVEL is 'loud'; allowed: debug, info, warning, error, off", await UsageProblemAsync("log level loud"));
    }

    [Fact]
    public async Task The_log_tail_begins_with_past_lines_and_continues()
    {
        foreach (var line in (string[])["one", "two", "three"])
            Log.Note(line);
        var stream = Assert.IsType<LineStream>(await AnswerAsync("log tail -n 2"));
        var seen = new List<string>();
        await foreach (var line in stream.Lines)
        {
            seen.Add(line);
            if (seen.Count == 2)
                Log.Note("four");
            if (seen.Count == 3)
                break;
        }

        Assert.Equal(["two", "three", "four"], seen);
    }

    [Fact]
    public async Task Mutating_commands_are_logged_and_read_only_ones_are_not()
    {
        foreach (var line in (string[])["hotstuff pause", "hotstuff view", "log level", "log level error"])
            await LinesAsync(line);
        Log.Lines.Complete();

        Assert.Equal(["operator at here: hotstuff pause", "operator at here: log level error"], await Log.TailAsync(10).ToArrayAsync());
    }

    [Theory]
    [InlineData("cluster show")]
    [InlineData("cluster status")]
    [InlineData("cluster leave")]
    [InlineData("cluster down -a 127.0.0.1:1")]
    [InlineData("cluster down-unreachable")]
    [InlineData("cluster tail")]
    public async Task A_node_outside_the_management_cluster_can_only_join_it(string line) =>
        Assert.Equal("this node is not in the management cluster; use 'cluster join' to join it", await ProblemAsync(line));

    [Fact]
    public async Task Joining_works_when_the_node_is_not_a_member()
    {
        await LinesAsync("cluster join");
        Node.CanJoin = false;

        Assert.StartsWith("this node is in the management cluster already", await ProblemAsync("cluster join"), StringComparison.Ordinal);
        Assert.Equal(["join", "join"], Node.Done);
    }

    private static BlockDescription Block(int height, BlockState state) => new(default, default, new Height(height), new View(height + 1), new ReplicaId(height), 7, 900, state);
}
