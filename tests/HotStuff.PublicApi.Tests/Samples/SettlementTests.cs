using HotStuff.Client;
using HotStuff.Crypto;
using HotStuff.TestKit;
using HotStuff.Typed;
using Settlement;

namespace HotStuff.Samples.Tests;

/// <summary>The rules of the settlement ledger. tests/lifetime.sh runs it with real owners.</summary>
public sealed class SettlementTests
{
    private static readonly string Alpha = TestAuthorities.OwnerOf("alpha");
    private static readonly string Beta = TestAuthorities.OwnerOf("beta");

    private readonly InMemoryClient _chain = new(new Settlement.Ledger());

    // A company is a member from its first client on.
    public SettlementTests() => _ = (As("alpha"), As("beta"));

    [Fact]
    public async Task A_company_can_pay_up_to_the_limit_that_the_payee_has_set_and_be_paid_back_without_one()
    {
        await As("beta").SendAsync(new SetLimit(Alpha, 100));

        await As("alpha").SendAsync(new Pay(Beta, 100));
        await RefusedAsync(Problem.OverLimit, As("alpha").SendAsync(new Pay(Beta, 1)));
        await As("beta").SendAsync(new Pay(Alpha, 30));

        Assert.Equal(new Position(Alpha, Beta, Cents: -70), Assert.Single(await As("alpha").ReadAsync(new GetPositions())));
        Assert.Equal(new Position(Beta, Alpha, Cents: 70, LimitCents: 100), Assert.Single(await As("beta").ReadAsync(new GetPositions())));
    }

    [Fact]
    public async Task A_company_keeps_its_debt_its_request_ids_and_its_changes_when_it_replaces_its_key()
    {
        var stolen = As("alpha");
        await As("beta").SendAsync(new SetLimit(Alpha, 100));
        var payment = await stolen.SendAsync(new Pay(Beta, 25), "invoice-1");

        _chain.ReplaceAuthority("alpha");
        await As("alpha").SendAsync(new SetLimit(Beta, 7));
        _chain.ReplaceAuthority("alpha");

        Assert.Equal(payment, await As("alpha").SendAsync(new Pay(Beta, 25), "invoice-1"));
        Assert.Equal(new Position(Alpha, Beta, -25, 7), Assert.Single(await As("alpha").ReadAsync(new GetPositions())));
        Assert.All(await As("alpha").ChangesAsync().Where(change => !change.StartsVersion).Skip(1).Take(2).ToListAsync().Soon(), change => Assert.Equal(Alpha, change.Caller?.Authority));
        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => stolen.SendAsync(new Pay(Beta, 1)))).Reason);
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(long.MaxValue)]
    public async Task No_amount_takes_money_from_the_payee(long cents)
    {
        await As("beta").SendAsync(new SetLimit(Alpha, 100));
        await As("alpha").SendAsync(new Pay(Beta, 1));

        await RefusedAsync(Problem.Invalid, As("alpha").SendAsync(new Pay(Beta, cents)));
    }

    [Fact]
    public async Task A_third_company_can_neither_use_the_credit_of_another_nor_read_or_block_its_payment()
    {
        await As("beta").SendAsync(new SetLimit(Alpha, 100));

        await RefusedAsync(Problem.OverLimit, As("gamma").SendAsync(new Pay(Beta, 5), "invoice-1"));
        var payment = await As("alpha").SendAsync(new Pay(Beta, 5), "invoice-1");

        Assert.Equal(payment, await As("beta").ReadAsync(new GetPayment(payment.Id)));
        var denial = await Assert.ThrowsAsync<HotStuffClientException>(() => As("gamma").ReadAsync(new GetPayment(payment.Id)));
        Assert.Equal(ClientFailure.Denied, denial.Reason);
    }

    [Fact]
    public async Task A_company_sees_only_its_own_payments_and_positions_in_the_change_feed()
    {
        await As("beta").SendAsync(new SetLimit(Alpha, 100));
        await As("alpha").SendAsync(new Pay(Beta, 5));

        var seenByAlpha = await As("alpha").ChangesAsync().Where(change => !change.StartsVersion).Take(2).ToListAsync().Soon();
        var seenByGamma = await As("gamma").ChangesAsync().Where(change => !change.StartsVersion).Take(2).ToListAsync().Soon();

        Assert.Equal([true, false], seenByAlpha.Select(change => change.IsHidden));
        Assert.Equal(["payments", "positions"], seenByAlpha[1].Rows!.Select(row => row.Table).Order(StringComparer.Ordinal));
        Assert.All(seenByGamma, change => Assert.True(change.IsHidden));
    }

    [Fact]
    public async Task From_version_3_counterparties_have_names_and_must_be_members_or_have_a_position()
    {
        var (alpha, beta, former) = (As("alpha"), As("beta"), $"{1:x64}");
        _chain.Version = 2;
        await beta.SendAsync(new SetLimit(former, 100));
        await RefusedAsync(Problem.Invalid, beta.SendAsync(new SetLimit("alpha", 100)));

        _chain.Version = 3;
        await beta.SendAsync(new SetLimit("alpha", 100));
        await beta.SendAsync(new SetLimit(former, 0));

        Assert.Equal(Beta, (await alpha.SendAsync(new Pay("beta", 25))).Payee);
        foreach (var debtor in (string[])["alpha", "omega", former])
            await RefusedAsync(Problem.Invalid, alpha.SendAsync(new SetLimit(debtor, 1)));
    }

    [Fact]
    public async Task Before_version_3_a_company_cannot_fill_the_state_with_invented_counterparties()
    {
        _chain.Version = 2;
        for (var i = 0; i < 100; i++)
            await As("gamma").SendAsync(new SetLimit($"{i:x64}", 1));

        await RefusedAsync(Problem.TooManyCounterparties, As("gamma").SendAsync(new SetLimit(Alpha, 1)));
        await As("beta").SendAsync(new SetLimit(Alpha, 1));
    }

    [Fact]
    public async Task From_version_2_a_payer_at_its_quota_deletes_payments_and_keeps_its_debt()
    {
        var chain = new InMemoryClient(new Settlement.Ledger(), new() { StorageQuota = 64 * 1024 }) { Version = 1 };
        var (alpha, beta) = (new TypedClient(chain.As("alpha")), new TypedClient(chain.As("beta")));
        await beta.SendAsync(new SetLimit(Alpha, 1000));
        var paid = new List<Payment>();
        var full = await Assert.ThrowsAsync<RefusedException>(async () =>
        {
            while (paid.Count < 1000)
                paid.Add(await alpha.SendAsync(new Pay(Beta, 1), $"invoice-{paid.Count}"));
        });
        Assert.Equal(RefusedException.StorageQuotaExceeded, full.Code);
        var delete = new DeletePayment(paid[0].Id);
        Assert.Equal(RefusalKind.NotUnderstood, (await Assert.ThrowsAsync<RefusedException>(() => alpha.SendAsync(delete))).Kind);

        chain.Version = 2;
        await RefusedAsync(Problem.Invalid, beta.SendAsync(delete));
        await alpha.SendAsync(delete);
        await alpha.SendAsync(new DeletePayment(paid[1].Id));
        await alpha.SendAsync(new Pay(Beta, 1));

        Assert.Equal(paid[0], await alpha.SendAsync(new Pay(Beta, 1), "invoice-0"));
        Assert.Equal(paid.Count + 1, Assert.Single(await beta.ReadAsync(new GetPositions())).Cents);
        Assert.DoesNotContain(await beta.ChangesAsync(await beta.PositionOfAsync(paid.Count)).Take(4).ToListAsync().Soon(), change => change.IsHidden);
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_test_cluster_replaces_a_key_and_a_replica_with_an_empty_disk_agrees_on_the_owner()
    {
        await using var cluster = await TestCluster.CreateAsync<Settlement.Ledger>(new() { Chain = ChainOptions.Default, Authorities = ["alpha", "beta"] });
        var stolen = new TypedClient(cluster.As("alpha"));
        await new TypedClient(cluster.As("beta")).SendAsync(new SetLimit(Alpha, 100));
        var payment = await stolen.SendAsync(new Pay(Beta, 25), "invoice-1");

        await cluster.ReplaceAuthorityAsync("alpha");
        var alpha = new TypedClient(cluster.As("alpha"));
        Assert.Equal(payment, await alpha.SendAsync(new Pay(Beta, 25), "invoice-1"));
        // This epoch's snapshot has alpha's new session.
        await cluster.ReplaceAuthorityAsync("beta");
        await cluster.KillAsync(3, loseDisk: true);
        await cluster.StartAsync(3);

        Assert.Equal(Alpha, (await alpha.SendAsync(new Pay(Beta, 1))).Payer);
        Assert.Equal(ClientFailure.Denied, (await Assert.ThrowsAsync<HotStuffClientException>(() => stolen.SendAsync(new Pay(Beta, 1)))).Reason);
        await cluster.WhenSameStateAsync();
    }

    private static async Task RefusedAsync(Problem problem, Task call) =>
        Assert.Equal(problem.ToString(), (await Assert.ThrowsAsync<RefusedException>(() => call)).Code);

    private TypedClient As(string company) => new(_chain.As(company));
}
