using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>Rules that keep rows from some clients show no changes or copies until they say which.</summary>
[Trait("Run", "long")]
public sealed class RestrictedReadTests
{
    private interface IWho
    {
        string? Owner { get; }
    }

    [Theory]
    [InlineData(typeof(Denying))]
    [InlineData(typeof(Refusing))]
    [InlineData(typeof(InLambda))]
    [InlineData(typeof(InIterator))]
    [InlineData(typeof(InGenericHelper))]
    [InlineData(typeof(InOverride))]
    [InlineData(typeof(BehindInterface))]
    [InlineData(typeof(ByUser))]
    [InlineData(typeof(ByNestedUser))]
    public async Task Rules_that_restrict_reads_deny_the_feed_and_copies_in_every_format(Type rules)
    {
        for (var format = 1; format <= ProtocolLimits.LatestTypedFormat; format++)
        {
            var reader = await ReaderAsync((Bank)Activator.CreateInstance(rules)!, format);

            foreach (var read in (Func<Task>[])[
                () => reader.ChangesAsync(after: 0).FirstAsync().AsTask(),
                () => reader.CopyAsync().FirstAsync().AsTask()])
            {
                var failure = await Assert.ThrowsAsync<HotStuffClientException>(read);
                Assert.Equal(ClientFailure.Denied, failure.Reason);
                Assert.Contains("override ChangeFilterFor", failure.Message, StringComparison.Ordinal);
            }
        }
    }

    [Theory]
    [InlineData(typeof(Bank))]
    [InlineData(typeof(Published))]
    public async Task The_feed_is_open_if_only_commands_use_the_caller_or_if_the_rules_say_so(Type rules)
    {
        var reader = await ReaderAsync((Bank)Activator.CreateInstance(rules)!, ProtocolLimits.LatestTypedFormat);

        Assert.Single((await reader.ChangesAsync(after: 0).FirstAsync()).Rows!);
        Assert.Single((await reader.CopyAsync().FirstAsync(update => update.Rows.Count > 0)).Rows);
    }

    [Fact]
    public async Task A_chain_without_authorities_has_no_callers_to_restrict()
    {
        var client = new TypedClient(new InMemoryClient(new Denying()));
        await client.SendAsync(new Open("a"));

        Assert.Single((await client.ChangesAsync(after: 0).FirstAsync()).Rows!);
    }

    private static async Task<TypedClient> ReaderAsync(Bank rules, int format)
    {
        var chain = new InMemoryClient(rules) { TypedFormat = format };
        await new TypedClient(chain.As("alpha")).SendAsync(new Open("a"));
        return new TypedClient(chain.As("beta", "kiosk", ClientRights.Read));
    }

    private sealed record Open(string Account) : ICommand;

    private sealed record Total(int Kind) : IQuery<double>;

    private sealed record Mine : IQuery<int>;

    private sealed record OfUser(string? User = null) : IQuery<int>, IUserRequest;

    private sealed record Batch(OfUser First) : IQuery<int>;

    private class Bank : TypedStateMachine
    {
        protected Table<string, string> Owners { get; } = new("owners");

        protected string Member => Caller?.Owner ?? "";

        public void Apply(Open open) => Owners[open.Account] = Member;

        // Has operands of all sizes.
        public double Query(Total total) => total.Kind switch
        {
            0 => 0.25,
            1 => Owners.Count * 10_000_000_000,
            2 => Owners.Count(row => IsShown(row.Value)),
            _ => 100,
        };

        protected virtual bool IsShown(string owner) => true;
    }

    private class Denying : Bank
    {
        protected override string? WhyDenied(ClientGrant grant, object request) => request is Open or ReadChanges ? null : "not yours";
    }

    private sealed class Published : Denying
    {
        protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => null;
    }

    private sealed class Refusing : Bank
    {
        public int Query(Mine _)
        {
            Refuse(Owners["a"] != Member, DayOfWeek.Monday);
            return 1;
        }
    }

    private sealed class InLambda : Bank
    {
        public int Query(Mine _) => Owners.Count(row => row.Value == Caller!.Owner);
    }

    private sealed class InIterator : Bank
    {
        public int Query(Mine _) => Visible().Count();

        private IEnumerable<string> Visible()
        {
            yield return Member;
        }
    }

    private sealed class InGenericHelper : Bank
    {
        public int Query(Mine _) => CountOwn(Owners);

        private int CountOwn<TKey>(Table<TKey, string> table)
            where TKey : notnull => table.Count(row => row.Value == Member);
    }

    private sealed class InOverride : Bank
    {
        protected override bool IsShown(string owner) => owner == Member;
    }

    private sealed class BehindInterface : Bank, IWho
    {
        string? IWho.Owner => Member;

        public int Query(Mine _) => Owners.Count(row => row.Value == ((IWho)this).Owner);
    }

    private sealed class ByUser : Bank
    {
        public int Query(OfUser query) => Owners.Count(row => row.Key == query.User);
    }

    private sealed class ByNestedUser : Bank
    {
        public int Query(Batch batch) => Owners.Count(row => row.Key == batch.First.User);
    }
}
