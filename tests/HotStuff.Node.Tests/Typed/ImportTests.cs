using System.Collections.Immutable;

namespace HotStuff.Typed.Tests;

/// <summary>The code of docs/build/import.md.</summary>
public sealed class ImportTests
{
    public enum Problem
    {
        Invalid,
    }

    [Fact]
    public async Task An_import_sizes_its_batches_stops_at_a_bad_row_and_resumes()
    {
        var registry = new Registry();
        var shop = new TypedClient(new InMemoryClient(registry));
        var users = Enumerable.Range(0, 1100).Select(id => new User(id, $"{id}", new string('x', id < 3 ? 30_000 : 0))).ToList();

        await ImportAsync(shop, users.Select(user => user.Id == 700 ? user with { Email = "1" } : user)).RefusalAsync();
        Assert.Equal(700, await shop.ReadAsync(new CountImported()));
        await ImportAsync(shop, users);
        await shop.SendAsync(new ImportUsers(699, [users[699] with { Note = "late" }]));

        var rows = TableCopy.RowsOf(registry);
        Assert.Equal(1 + users.Count, rows.Count);
        Assert.DoesNotContain(rows, row => row.Contains("late", StringComparison.Ordinal));
    }

    [Fact]
    public void The_manual_shows_this_code()
    {
        var blocks = Read("docs/build/import.md").Split("```csharp").Skip(1).Select(rest => rest.Split("```")[0]);
        var code = Read("tests/HotStuff.Node.Tests/Typed/ImportTests.cs");

        Assert.All(blocks.SelectMany(block => block.Split('\n')), line => Assert.Contains(line, code, StringComparison.Ordinal));

        static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path));
    }

    private static async Task ImportAsync(TypedClient shop, IEnumerable<User> source)
    {
        var next = await shop.ReadAsync(new CountImported());
        foreach (var batch in source.Skip(next).Chunk(1000))
            await SendAsync(batch);

        async Task SendAsync(User[] users)
        {
            try
            {
                await shop.SendAsync(new ImportUsers(next, [.. users]));
                next += users.Length;
            }
            catch (HotStuffException problem) when (users.Length > 1
                && problem is RefusedException or HotStuffClientException { Reason: ClientFailure.CommandTooLarge })
            {
                await SendAsync(users[..(users.Length / 2)]);
                await SendAsync(users[(users.Length / 2)..]);
            }
        }
    }

    public sealed record User(int Id, string Email, string Note);
    public sealed record ImportUsers(int First, ImmutableArray<User> Users) : ICommand;
    public sealed record CountImported : IQuery<int>;

    private sealed class Registry : TypedStateMachine
    {
        private static readonly TableIndex<string, User> Email = new("email", user => user.Email, unique: true);
        private readonly Table<int, User> _users = new("users", Email);
        private readonly Table<string, int> _imported = new("imported");

        public int Query(CountImported count) => _imported.GetValueOrDefault("users");

        public void Apply(ImportUsers import)
        {
            var count = _imported.GetValueOrDefault("users");
            Refuse(import.First < 0 || import.First > count, Problem.Invalid);
            foreach (var user in import.Users.Skip(count - import.First))
                _users[user.Id] = user;
            _imported["users"] = Math.Max(count, import.First + import.Users.Length);
        }

        public override long MaxTableOperationsIn(int version) => 500;
    }
}
