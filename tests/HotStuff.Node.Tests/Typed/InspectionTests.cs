using System.Text.Json.Nodes;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.Hosting;
using HotStuff.Operator;
using Microsoft.Extensions.DependencyInjection;

namespace HotStuff.Typed.Tests;

/// <summary>The views of <c>pbm inspect</c>.</summary>
public sealed class InspectionTests
{
    private static readonly Paging All = new(Paging.MaxLimit);

    [Theory]
    [InlineData("b", null, null, false, """["b",0,-1] ["b",1,2]""")]
    [InlineData("""["b","large",2]""", null, null, false, """["b",1,2]""")]
    [InlineData("""["b",0]""", null, null, false, """["b",0,-1]""")]
    [InlineData("x", null, null, false, "")]
    [InlineData(null, """["b",1]""", "c", false, """["b",1,2] ["bb",0,0]""")]
    [InlineData(null, "b", null, true, """["c",0,0] ["bb",0,0] ["b",1,2] ["b",0,-1]""")]
    [InlineData(null, "c", "b", true, "")]
    public async Task Rows_are_selected_by_key_or_range_across_pages(string? key, string? from, string? before, bool isDescending, string keys)
    {
        var views = await ViewsOfAsync<(string, Old.Size, long), int>(rows =>
        {
            foreach (var name in (string[])["a", "bb", "c"])
                rows[(name, Old.Size.Small, 0)] = 1;
            rows[("b", Old.Size.Small, -1)] = rows[("b", Old.Size.Large, 2)] = 1;
        });
        var rows = new RowSelection("rows") { Key = key, From = from, Before = before, IsDescending = isDescending };

        Assert.Equal(keys, string.Join(' ', Pages(paging => views.Rows(rows, paging), limit: 1).SelectMany(page => page).Select(row => row["key"]!.ToJsonString())));
        Assert.Equal([("row", 0L), ("rows", 5L), ("rows!", 0L)], views.Tables().Select(table => (table.Name, table.Rows!.Value)));
    }

    [Fact]
    public void A_refusal_has_its_user_and_request_identifier_however_long_its_command_is()
    {
        var machine = new Post.Parcels();
        var inspector = new Inspector(machine, hasAuthorities: false);
        var parcel = $$"""{"items":[],"note":"fragile{{new string('!', 3000)}}"}""";
        string[] commands =
        [
            $$"""{"parcel":{{parcel}},"papers":{"user":"bob"},"user":"ann"}""", $$"""{"parcel":{{parcel}}}""", """{"user":7}""", """{"a":[""",
        ];

        foreach (var (index, json) in commands.Index())
        {
            var command = Machines.Command(index, "Ship", json, isNamed: true);
            inspector.NoteResult(default, command, machine.Run(command));
        }

        Assert.Equal(
            ["ann 00000000", " 01000000", " 02000000", " 03000000"],
            inspector.Refusals(caller: null, All).Items.Reverse().Select(one => $"{one["user"]} {((string)one["requestId"]!)[24..]}"));
    }

    [Theory]
    [InlineData("lots", "1", null, "the table is 'lots'; allowed: rows!, rows, row")]
    [InlineData("rows", "one", null, "the key is 'one'; allowed in the table rows: (item1: Int64, item2: Guid)")]
    [InlineData("rows", "[1,2]", null, "the key is '[1,2]'")]
    [InlineData("rows", "[1", null, "the key is '[1'")]
    [InlineData("rows", "99999999999999999999", null, "the key is '9")]
    [InlineData("rows", null, "xyz", "the cursor 'xyz' is not from this list")]
    [InlineData("rows", null, "0063", "the cursor '0063' is not from this list")]
    public async Task A_wrong_table_key_or_cursor_is_reported(string table, string? key, string? cursor, string message)
    {
        var views = await ViewsOfAsync<(long, Guid), int>(rows => rows[(1, Guid.Empty)] = 1);

        var problem = Assert.Throws<InspectionException>(() => views.Rows(new RowSelection(table) { Key = key }, new Paging(1, cursor)));

        Assert.StartsWith(message, problem.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_page_is_bounded_in_bytes_and_a_huge_row_or_change_is_truncated()
    {
        var views = await ViewsOfAsync<int, string>(rows =>
        {
            for (var i = 0; i < 6; i++)
                rows[i] = new string('x', i == 5 ? 400_000 : 100_000);
        });

        var pages = Pages(paging => views.Rows(new RowSelection("rows"), paging), Paging.MaxLimit);

        Assert.Equal([3, 3], pages.Select(page => page.Length));
        Assert.Equal(400_002, (int?)pages[1][2]["fullBytes"]);
        Assert.Equal(Excerpt.StartBytes, ((string)pages[1][2]["row"]!).Length);
        Assert.InRange((int)views.Changes(All).Items.Single()["fullBytes"]!, 900_000, 901_000);
    }

    [Fact]
    public void Timers_are_listed_by_due_time_and_changes_newest_first()
    {
        var shop = new Old.Shop();
        shop.Run(Machines.Command(1, "Stock", """{"item":"tea","count":5}"""));
        foreach (var seconds in (int[])[9, 1, 5])
            shop.Run(Machines.Command(10 + seconds, "Hold", $$"""{"item":"tea","seconds":{{seconds}}}"""));
        shop.Run(Envelope.Tick, Machines.Start + 1000, height: 2);
        var views = MachineViews.Of(shop);

        var changes = Pages(views.Changes, limit: 2).SelectMany(page => page).ToList();

        Assert.Equal(
            ["2027-01-15T08:00:05.000Z 3 Release", "2027-01-15T08:00:09.000Z 1 Release"],
            Pages(views.Timers, limit: 1).Select(page => $"{page[0]["due"]} {page[0]["number"]} {page[0]["name"]}"));
        Assert.Equal(
            ["5 timer Release", "4 command Hold", "3 command Hold", "2 command Hold", "1 command Stock"],
            changes.Select(change => $"{change["number"]} {change["kind"]} {change["name"]}"));
        Assert.Equal(["holds ", "items 3"], changes[0]["rows"]!.AsArray().Select(row => $"{row!["table"]} {row["row"]?["count"]}"));
    }

    [Fact]
    public void A_refused_timer_is_listed_although_no_client_sees_it()
    {
        var shop = new Old.Shop();
        var inspector = new Inspector(shop, hasAuthorities: false);
        shop.Run(Machines.Command(1, "Stock", """{"item":"tea","count":5}"""));
        var hold = System.Text.Encoding.UTF8.GetString(shop.Run(Machines.Command(2, "Hold", """{"item":"tea","seconds":1}""")).AsSpan(1));
        shop.Run(Machines.Command(3, "Release", $$"""{"hold":{{hold}}}"""));
        shop.Run(Envelope.Tick, Machines.Start + 1000);

        var refusal = inspector.Refusals(caller: null, All).Items.Single();

        Assert.Equal($"timer NoSuchHold Release {hold}", $"{refusal["kind"]} {refusal["code"]} {refusal["name"]} {refusal["command"]!["hold"]!.ToJsonString()}");
    }

    [Theory]
    [InlineData("beta", "beta:till beta:service")]
    [InlineData("service", "beta:service alpha:service")]
    [InlineData("beta/service", "beta:service")]
    public void Refusals_are_selected_by_member_and_no_grant_passes_for_that_of_another_member(string caller, string expected)
    {
        var owners = ((string[])["alpha", "beta"]).Select(name => new ListedOwner(TestAuthorities.OwnerOf(name), name, [TestAuthorities.OwnerOf(name)], []));
        var inspector = new Inspector(new Old.Shop(), hasAuthorities: true) { Names = () => new OwnerNames(OwnerList.Empty, owners) };
        foreach (var (owner, name) in new[] { ("alpha", "service"), ("alpha", "beta/service"), ("beta", "service"), ("beta", "till") })
        {
            var key = Convert.FromHexString(TestAuthorities.OwnerOf(owner));
            var grant = ClientGrant.Create(default, key, key, name, ClientRights.Read, "", DateTimeOffset.UnixEpoch.AddDays(1), _ => new(new byte[64]));
            inspector.NoteDenial(new CommandContext { Grant = grant }, [], "may not write");
        }

        Assert.Equal(expected, string.Join(' ', inspector.Refusals(caller, All).Items.Select(item => $"{item["member"]}:{item["caller"]}")));
    }

    [Theory]
    [InlineData("memory")]
    [InlineData("disk")]
    [Trait("Run", "long")]
    public async Task An_operator_finds_a_row_and_the_reasons_for_refusals_on_a_hosted_replica(string store)
    {
        await using var cluster = await TestCluster.CreateAsync<Old.Shop>(new()
        {
            Chain = ChainOptions.Default,
            Replicas = 1,
            Authorities = ["alpha"],
            Configure = (_, host) =>
            {
                host.Configuration["HotStuff:State:Store"] = store;
                host.Services.Configure<HotStuffReplicaOptions>(options => options.Settings["commands.enabled"] = "on");
            },
        });
        var (raw, reader) = (cluster.As("alpha", "till"), new TypedClient(cluster.As("alpha", "audit", ClientRights.Read)));
        var shop = new TypedClient(raw);
        await shop.SendAsync(new Old.Stock("tea", 5));
        await shop.SendAsync(new Old.Stock("tea", 2000)).RefusalAsync();
        await shop.SendAsync(new Old.Stock("tea", 13)).RefusalAsync();
        await Assert.ThrowsAsync<HotStuffClientException>(() => reader.SendAsync(new Old.Stock("tea", 1)));
        var writer = new TypedClient(cluster.As("alpha", "feeder", ClientRights.Write));
        await Assert.ThrowsAsync<HotStuffClientException>(() => writer.QueryAsync(new Old.Look("tea")));
        // No command of a hostile client may keep the operator from listing the others.
        string[] hostile = [new string('[', 64) + new string(']', 64), new string('[', 200), """{"a":1,"a":2}""", """["\ud800"]""", "\u001b[2J"];
        foreach (var json in hostile)
            await raw.SubmitAsync(Machines.Command(0, "Stock", json));
        var port = Genesis.Load(cluster.GenesisFile).Validators[0].Address.Ports.Command;
        await using var pbm = await CommandClient.ConnectAsync(new CommandEndpoint("127.0.0.1", port));

        var refusals = (await ItemsAsync("inspect refusals -n 100")).Reverse().ToList();
        var text = ResultText.Lines((await pbm.RunAsync(["inspect", "refusals"], _ => { }))!).ToList();
        var block = await ItemsAsync($"inspect block {refusals[0]!["height"]}");

        Assert.Equal(5, (int?)(await ItemsAsync("inspect rows items -k tea")).Single()!["row"]!["count"]);
        Assert.Equal(["alpha till Stock"], (await ItemsAsync("inspect history items -k tea")).Select(one => $"{one!["member"]} {one["caller"]} {one["name"]}"));
        Assert.True((await Assert.ThrowsAsync<CommandProblemException>(() => ItemsAsync("inspect history items"))).IsUsage);
        Assert.Equal(["holds 0", "items 1"], (await ItemsAsync("inspect tables")).Select(table => $"{table!["table"]} {table["rows"]}"));
        Assert.Equal(
            [
                "command till refused Invalid ",
                "command till failed  InvalidOperationException: unlucky",
                "command audit denied  audit may not write",
                "query feeder denied  feeder may not read",
            ],
            refusals[..4].Select(one => $"{one!["kind"]} {one["caller"]} {one["outcome"]} {one["code"]} {one["detail"]}"));
        Assert.Equal(TestAuthorities.OwnerOf("alpha"), (string?)refusals[0]!["authority"]);
        Assert.Equal(4 + hostile.Length, refusals.Count);
        Assert.Equal(1 + refusals.Count, text.Count);
        Assert.DoesNotContain(text, line => line.Any(char.IsControl));
        Assert.Single(await ItemsAsync("inspect refusals -w audit"));
        Assert.Single(await ItemsAsync($"inspect refusals -w {refusals[2]!["session"]}"));
        Assert.Single(await ItemsAsync($"inspect refusals -w {refusals[2]!["client"]}"));
        Assert.All(block, command => Assert.Equal(8, ((string?)command!["client"])?.Length));
        Assert.DoesNotContain("client", text[0], StringComparison.Ordinal);
        Assert.Contains("the index is 'x'", (await Assert.ThrowsAsync<CommandProblemException>(() => ItemsAsync("inspect rows items -i x"))).Message, StringComparison.Ordinal);
        Assert.Contains(block, command => (string?)command!["name"] == "Stock" && (int?)command["command"]!["count"] == 2000);
        Assert.Contains(
            "no block at height 999999: the stored blocks are 1 to",
            (await Assert.ThrowsAsync<CommandProblemException>(() => ItemsAsync("inspect block 999999"))).Message,
            StringComparison.Ordinal);
        Assert.True((await Assert.ThrowsAsync<CommandProblemException>(() => ItemsAsync("inspect rows lots"))).IsUsage);

        async Task<JsonArray> ItemsAsync(string line) => (await pbm.RunAsync(CommandWords.Split(line), _ => { }))!.Data["items"]!.AsArray();
    }

    private static async Task<MachineViews> ViewsOfAsync<TKey, TRow>(Action<Table<TKey, TRow>> fill)
        where TKey : notnull
    {
        var machine = new OneTable<TKey, TRow>(rows =>
        {
            fill(rows);
            return null;
        });
        await machine.Connect().SendAsync(new Do());
        return MachineViews.Of(machine);
    }

    private static List<JsonObject[]> Pages(Func<Paging, Listing> view, int limit)
    {
        var pages = new List<JsonObject[]>();
        for (var page = view(new Paging(limit)); pages.Count < 20; page = view(new Paging(limit, page.Next)))
        {
            pages.Add([.. page.Items]);
            if (page.Next is null)
                break;
        }

        return pages;
    }
}
