using System.Security.Cryptography;
using System.Text;
using HotStuff.Typed;
using Invoices;
using PrivateValues;

namespace HotStuff.Samples.Tests;

public sealed class InvoiceRulesTests
{
    private static readonly Guid Id = Guid.NewGuid();
    private static readonly ValueKey Key = InvoiceChain.AlphasKey(Id);
    private static readonly string Hash = new('a', 64);
    private static readonly string OtherHash = new('b', 64);

    private readonly InvoiceChain _chain = new();

    private SendInvoice Send => _chain.ToBeta(Id, Hash);

    [Fact]
    public async Task Only_the_payer_pays_and_only_after_it_has_acknowledged_the_document()
    {
        await _chain.Alpha.SendAsync(Send);
        await _chain.Alpha.SendAsync(new AcknowledgeValue(Key, Hash));
        await RefusedAsync(ValueProblem.NotEntitled, _chain.Gamma.SendAsync(new AcknowledgeValue(Key, Hash)));
        await RefusedAsync(ValueProblem.Invalid, _chain.Beta.SendAsync(new AcknowledgeValue(Key, OtherHash)));
        await RefusedAsync(InvoiceProblem.NotDelivered, _chain.Beta.SendAsync(new PayInvoice("alpha", Id)));
        Assert.Single((await _chain.Beta.ReadAsync(new ListUnpaid())).Items);

        await _chain.Beta.SendAsync(new AcknowledgeValue(Key, Hash));
        await RefusedAsync(ValueProblem.NotEntitled, _chain.Alpha.SendAsync(new PayInvoice("alpha", Id)));
        await _chain.Beta.SendAsync(new PayInvoice("alpha", Id));

        Assert.True((await _chain.Alpha.SendAsync(Send)).Invoice.IsPaid);
        Assert.Empty((await _chain.Beta.ReadAsync(new ListUnpaid())).Items);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_invoice_is_either_paid_or_declined_and_its_requests_can_be_repeated(bool pays)
    {
        ICommand<Invoice> pay = new PayInvoice("alpha", Id), decline = new DeclineInvoice("alpha", Id);
        await _chain.Alpha.SendAsync(Send);
        await _chain.Beta.SendAsync(new AcknowledgeValue(Key, Hash));

        var settled = await _chain.Beta.SendAsync(pays ? pay : decline);

        await RefusedAsync(pays ? InvoiceProblem.AlreadyPaid : ValueProblem.NotEntitled, _chain.Beta.SendAsync(pays ? decline : pay));
        Assert.Equal(settled, await _chain.Beta.SendAsync(pays ? pay : decline));
        Assert.Equal(settled, (await _chain.Alpha.SendAsync(Send)).Invoice);
        await RefusedAsync(ValueProblem.IdInUse, _chain.Alpha.SendAsync(Send with { Commitment = OtherHash }));
        await RefusedAsync(ValueProblem.NotEntitled, _chain.Gamma.SendAsync(pays ? pay : decline));
    }

    [Fact]
    public async Task Invalid_and_changed_invoices_are_refused()
    {
        SendInvoice[] invalid =
            [Send with { Payer = "nobody" }, Send with { Payer = "alpha" }, Send with { Commitment = "text" }, Send with { EraseAt = default }];
        foreach (var send in invalid)
            await RefusedAsync(ValueProblem.Invalid, _chain.Alpha.SendAsync(send));

        await _chain.Alpha.SendAsync(Send);
        foreach (var send in new[] { Send with { Payer = "gamma" }, Send with { Commitment = OtherHash }, Send with { Cents = 1 } })
            await RefusedAsync(ValueProblem.IdInUse, _chain.Alpha.SendAsync(send));
    }

    [Fact]
    public async Task Taking_another_members_id_or_fingerprint_neither_blocks_it_nor_gives_access()
    {
        await _chain.Gamma.SendAsync(Send);
        await _chain.Gamma.SendAsync(new PublishContact(new Contact(7443, Hash)));
        await _chain.Alpha.SendAsync(Send);
        await _chain.Gamma.SendAsync(new EraseValue(Id));
        await RefusedAsync(ValueProblem.NotEntitled, _chain.Alpha.ReadAsync(new AuthorizeFetch(Id, Hash)));

        await _chain.Beta.SendAsync(new PublishContact(new Contact(7443, Hash)));

        Assert.Equal(Key, (await _chain.Alpha.ReadAsync(new AuthorizeFetch(Id, Hash))).Key);
    }

    [Fact]
    public async Task A_timer_erases_the_value_for_good()
    {
        var send = Send;
        await _chain.Alpha.SendAsync(send);
        await _chain.Beta.SendAsync(new PublishContact(new Contact(7443, Hash)));
        await Assert.ThrowsAnyAsync<HotStuffException>(() => _chain.Gamma.SendAsync(new ExpireValue(Key)));
        await RefusedAsync(ValueProblem.Invalid, _chain.Beta.SendAsync(new ConfirmErasure(Key)));

        _chain.Clock.Advance(TimeSpan.FromDays(31));

        await RefusedAsync(ValueProblem.Erased, _chain.Alpha.ReadAsync(new AuthorizeFetch(Id, Hash)));
        await RefusedAsync(ValueProblem.Erased, _chain.Alpha.SendAsync(send));
    }

    [Fact]
    [Trait("Run", "long")]
    public async Task A_sender_fills_only_its_own_share_of_a_readers_store()
    {
        for (var i = 0; i < ValueRules.MaxValues; i++)
            await _chain.Alpha.SendAsync(i == 0 ? Send : Another());
        await _chain.Alpha.SendAsync(new EraseValue(Id));

        await RefusedAsync(ValueProblem.TooManyValues, _chain.Alpha.SendAsync(Another()));
        await _chain.Gamma.SendAsync(Another());
        await _chain.Alpha.SendAsync(Another() with { Payer = "gamma" });
        await _chain.Beta.SendAsync(new ConfirmErasure(Key));
        await _chain.Beta.SendAsync(new ConfirmErasure(Key));
        await _chain.Alpha.SendAsync(Another());
        await RefusedAsync(ValueProblem.TooManyValues, _chain.Alpha.SendAsync(Another()));

        SendInvoice Another() => Send with { Id = Guid.NewGuid() };
    }

    [Fact]
    public void The_commitment_is_salted_and_has_the_documented_form()
    {
        var value = SaltedValue.Create("tea"u8);
        byte[] input = [.. Encoding.UTF8.GetBytes($"private-value/1/{Key.Sender}/{Id}/"), .. value.Salt, .. "tea"u8];

        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(input)), value.CommitmentFor(Key));
        Assert.NotEqual(value.CommitmentFor(Key), SaltedValue.Create("tea"u8).CommitmentFor(Key));
    }

    private static async Task RefusedAsync(Enum code, Task request) =>
        Assert.Equal($"{code}", (await Assert.ThrowsAsync<RefusedException>(() => request)).Code);
}
