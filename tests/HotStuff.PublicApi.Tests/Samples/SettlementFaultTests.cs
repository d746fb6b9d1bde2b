using HotStuff.Crypto;
using HotStuff.TestKit;
using HotStuff.Typed;
using Settlement;

namespace HotStuff.Samples.Tests;

public sealed class SettlementFaultTests
{
    private static readonly string[] Companies = ["alpha", "beta", "gamma"];

    [Fact]
    [Trait("Run", "long")]
    public void An_invoice_is_paid_once_although_the_leader_dies()
    {
        using var cluster = ActorCluster.Start(() => new Settlement.Ledger(), new() { Authorities = ["alpha", "beta"] });
        cluster.As("beta").Send(new SetLimit("alpha", 100)).WaitForResponse();
        var pay = new Pay("beta", 25);

        cluster.Kill(cluster.Leader);
        var payment = cluster.As("alpha").Send(pay, "invoice-1").WaitForResponse();

        Assert.Equal(payment, cluster.As("alpha").Send(pay, "invoice-1").WaitForResponse());
        Assert.Equal(25, Assert.Single(cluster.As("beta").Read(new GetPositions()).WaitForResponse()).Cents);
    }

    [Fact]
    [Trait("Run", "long")]
    public void The_payee_sees_every_confirmed_payment_whatever_the_faults()
    {
        var report = FaultSimulation.RunWithReport(
            () => new Settlement.Ledger(), () => new Payers(), new() { Chain = ChainOptions.Default, Authorities = Companies, Seeds = 2 });

        Assert.Contains("(Pay: ", report.ToString(), StringComparison.Ordinal);
    }

    private sealed class Payers : IWorkload
    {
        private readonly List<(string Payee, Payment Payment)> _confirmed = [];

        public async Task RequestAsync(TypedClient client, Random random)
        {
            var (payer, payee) = (Companies[random.Next(3)], Companies[random.Next(3)]);
            await client.As(payee).SendAsync(new SetLimit(payer, 100));
            var payment = await client.As(payer).SendAsync(new Pay(payee, random.Next(1, 80)));
            _confirmed.Add((payee, payment));
        }

        public async Task CheckAsync(TypedClient client)
        {
            foreach (var (payee, payment) in _confirmed.ToList())
                Assert.Equal(payment, await client.As(payee).ReadAsync(new GetPayment(payment.Id)));
        }
    }
}
