using System.Text;
using static HotStuff.Typed.Tests.Machines;

namespace HotStuff.Typed.Tests;

[Trait("Run", "long")]
public sealed class VersionTests
{
    [Fact]
    [Trait("Run", "long")]
    public void An_old_and_a_new_program_agree_on_random_and_damaged_commands() => Compare(seed: 1, commands: 5_000);

    [Fact]
    [Trait("Run", "long")]
    public void An_old_and_a_new_program_agree_on_200000_random_and_damaged_commands() => Compare(seed: 2, commands: 200_000);

    [Fact]
    public async Task Later_members_values_and_commands_begin_with_their_version()
    {
        await using var client = new InMemoryClient(new RunTwice(() => new New.Shop())) { Version = 1 };
        var shop = new TypedClient(client);
        Assert.Null((await shop.SendAsync(new New.Stock("tea", 5))).Price);
        await shop.SendAsync(new New.Hold("tea", 100));
        Assert.Equal(RefusalKind.NotUnderstood, await shop.SendAsync(new New.Hold("tea", 100, IsGift: true)).RefusalAsync());
        Assert.Equal(RefusalKind.NotUnderstood, await shop.SendAsync(new New.Stock("tea", 1, Price: 3)).RefusalAsync());
        Assert.Equal(RefusalKind.NotUnderstood, await shop.SendAsync(new New.Stock("jam", 1, New.Size.Huge)).RefusalAsync());
        Assert.Equal(RefusalKind.NotUnderstood, await shop.SendAsync(new New.Drop("tea")).RefusalAsync());

        client.Version = 2;

        Assert.Equal(3, (await shop.SendAsync(new New.Stock("tea", 1, Price: 3))).Price);
        Assert.Equal(5, (await shop.QueryAsync(new Old.Look("tea")))!.Count);
        Assert.Equal(1, await shop.SendAsync(new New.Drop("nothing")));
        Assert.Throws<ArgumentOutOfRangeException>(() => client.Version = 3);
    }

    [Fact]
    public void A_contract_takes_a_new_version_and_shows_a_missing_Since()
    {
        using var directory = new TemporaryDirectory();
        var file = directory.File("contract.txt");
        Assert.Equal(Contract.Of(new Old.Shop()), Contract.Of(new New.Shop()).Where(line => line[0] == '1'));
        Assert.Contains("2 table totals: String -> Int64", Contract.Of(new New.Shop()));
        File.WriteAllLines(file, Contract.Of(new Old.Shop()));
        Contract.Check(new Old.Shop(), file);

        File.WriteAllText(file, File.ReadAllText(file).Replace(", note: String?", "", StringComparison.Ordinal));

        Assert.Contains(
            "is:  1 type Stock(item: String, count: Int32, size: Size = Small, note: String?)",
            Assert.Throws<TestKitException>(() => Contract.Check(new Old.Shop(), file)).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public void A_contract_is_found_although_a_deterministic_build_has_replaced_the_path_of_its_test()
    {
        const string Source = "/_/tests/HotStuff.PublicApi.Tests/Samples/Auctions/AuctionHouseTests.cs";

        var difference = Assert.Throws<TestKitException>(() => Contract.Check(new Old.Shop(), "AuctionHouse.contract.txt", Source));

        Assert.Contains("was: 1 command OpenLot", difference.Message, StringComparison.Ordinal);
    }

    private static void Compare(int seed, int commands)
    {
        var random = new Random(seed);
        IStateMachine old = new Old.Shop(), next = new New.Shop();
        var kinds = new HashSet<AnswerKind>();
        var time = Start;
        for (var i = 0; i < commands; i++)
        {
            time += random.Next(100);
            var (name, members) = Pick(("Stock", "item count"), ("Hold", "item seconds"), ("Release", "hold"), ("Drop", "item"), ("Look", "item"));
            var extra = Pick("", "", "", "", "price", "size", "note", "isGift", "isSoldOut");
            var json = $"{{{string.Join(',', $"{members} {extra}".Trim().Split(' ').Select(member => $"\"{member}\":{ValueOf(member)}"))}}}";
            var command = name == "Look"
                ? [(byte)RequestKind.Query, .. Call(name, json)]
                : Command(i - Pick(0, 0, 0, 1), name, json, time + random.Next(-1_000, 30_000), isNamed: random.Next(50) == 0);
            for (var flips = Pick(0, 0, 0, 1, 3); flips > 0; flips--)
                command[random.Next(command.Length)] = (byte)random.Next(256);
            command = random.Next(20) == 0 ? command[..random.Next(command.Length)] : command;

            // The chain is migrated twice.
            var format = i < commands / 3 ? 1 : i < 2 * commands / 3 ? 2 : Latest.Format;
            var answer = old.Run(command, time, i, format: format);
            Assert.True(answer.AsSpan().SequenceEqual(next.Run(command, time, i, format: format)), $"seed {seed}, command {i}: {Encoding.UTF8.GetString(command)}");
            kinds.Add((AnswerKind)answer[0]);
            if (i % (commands / 10) != 0)
                continue;
            Assert.Equal(old.Digest(), next.Digest());
            (next = new New.Shop()).Restore(old.SnapshotOf());
        }

        Assert.Equal(old.Digest(), next.Digest());
        Assert.Equal(
            Enum.GetValues<AnswerKind>().Except([AnswerKind.Denied, AnswerKind.Gone, AnswerKind.NoSuchChange, AnswerKind.OtherHistory, AnswerKind.NoRoom, AnswerKind.Migrating]),
            kinds.Order());

        T Pick<T>(params T[] values) => values[random.Next(values.Length)];

        string ValueOf(string member) => random.Next(15) == 0 ? Pick("null", "[]", "1e99", "\"\\ud800\"") : member switch
        {
            "item" or "note" => $"\"{random.Next(20)}\"",
            "size" => Pick("\"Small\"", "\"Large\"", "\"Huge\"", "2"),
            "hold" => $"\"{Guid.Empty}\"",
            "isGift" or "isSoldOut" => Pick("true", "false"),
            _ => $"{Pick(-1, 0, 1, 2, 13, 1001, int.MaxValue)}",
        };
    }
}
