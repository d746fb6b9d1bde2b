using System.Buffers;
using System.Text;
using Bank;
using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Samples.Tests;

/// <summary>The bank's state machine, without replicas.</summary>
public sealed class LedgerTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);

    private readonly Ledger _ledger = new();
    private readonly InMemoryClient _client;
    private readonly BankClient _bank;

    public LedgerTests()
    {
        _client = new InMemoryClient(_ledger, clock: new ManualTime(Now));
        _bank = new BankClient(_client);
    }

    [Fact]
    public async Task A_transfer_moves_money_at_the_time_of_its_block()
    {
        await _bank.OpenAsync("alice", 100);
        await _bank.OpenAsync("bob", 0);

        Assert.Equal(new Answer(Outcome.Done, 70, Now), await _bank.TransferAsync("alice", "bob", 30));

        Assert.Equal(new Answer(Outcome.Done, 30, Now), await _bank.GetBalanceAsync("bob"));
        Assert.Equal(30, (await _bank.GetRecentBalanceAsync("bob")).Balance);
        Assert.Equal(100, await _bank.GetTotalAsync());
    }

    [Theory]
    [InlineData("alice", "bob", 101, Outcome.NotEnoughMoney)]
    [InlineData("alice", "carol", 1, Outcome.NoSuchAccount)]
    [InlineData("carol", "alice", 1, Outcome.NoSuchAccount)]
    [InlineData("alice", "bob", 0, Outcome.WrongAmount)]
    [InlineData("alice", "bob", -1, Outcome.WrongAmount)]
    [InlineData("alice", "alice", 1, Outcome.WrongAmount)]
    public async Task A_transfer_that_is_refused_changes_nothing(string from, string to, long amount, Outcome refusal)
    {
        await _bank.OpenAsync("alice", 100);
        await _bank.OpenAsync("bob", 0);

        Assert.Equal(refusal, (await _bank.TransferAsync(from, to, amount)).Outcome);

        Assert.Equal(new Answer(Outcome.Done, 100), await _bank.GetBalanceAsync("alice"));
        Assert.Equal(new Answer(Outcome.Done, 0), await _bank.GetBalanceAsync("bob"));
    }

    [Fact]
    public async Task An_account_is_opened_once_and_with_a_sensible_deposit()
    {
        Assert.Equal(Outcome.WrongAmount, (await _bank.OpenAsync("alice", Ledger.MaxDeposit + 1)).Outcome);
        Assert.Equal(Outcome.WrongAmount, (await _bank.OpenAsync("alice", -1)).Outcome);
        Assert.Equal(Outcome.Done, (await _bank.OpenAsync("alice", 1)).Outcome);
        Assert.Equal(Outcome.AccountExists, (await _bank.OpenAsync("alice", 2)).Outcome);
        Assert.Equal(1, await _bank.GetTotalAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("no JSON")]
    [InlineData("{}")]
    [InlineData("""{"$type":"steal","Account":"alice"}""")]
    [InlineData("""{"$type":"open","Account":null,"Deposit":1}""")]
    [InlineData("""{"$type":"open","Account":"alice"}""")]
    [InlineData("""{"$type":"open","Account":"alice","Deposit":1,"Interest":1}""")]
    public async Task Invalid_input_gets_a_response_and_changes_nothing(string command)
    {
        var before = StateOf(_ledger);

        var result = await _client.SubmitAsync(Encoding.UTF8.GetBytes(command));

        Assert.Contains(nameof(Outcome.NotUnderstood), Encoding.UTF8.GetString(result.Result.Span), StringComparison.Ordinal);
        Assert.Equal(before, StateOf(_ledger));
    }

    [Fact]
    public async Task A_ledger_that_is_restored_from_a_snapshot_continues_with_the_same_balances()
    {
        await _bank.OpenAsync("alice", 100);
        await _bank.OpenAsync("bob", 0);
        await _bank.TransferAsync("alice", "bob", 30);
        var snapshot = new ArrayBufferWriter<byte>();
        _ledger.Snapshot(snapshot);
        await _bank.TransferAsync("alice", "bob", 30);

        var restored = new Ledger();
        restored.Restore(snapshot.WrittenSpan);

        var bank = new BankClient(new InMemoryClient(restored));
        Assert.Equal(new Answer(Outcome.Done, 70, Now), await bank.GetBalanceAsync("alice"));
        Assert.Equal(Outcome.Done, (await bank.TransferAsync("bob", "alice", 30)).Outcome);
        Assert.Equal(100, await bank.GetTotalAsync());
    }

    [Fact]
    public async Task A_snapshot_has_a_line_for_each_account_in_the_order_of_character_codes_as_before_the_ledger_had_a_store()
    {
        foreach (var name in (string[])["b", "", "B"])
            await _bank.OpenAsync(name, 1);
        var snapshot = new ArrayBufferWriter<byte>();

        _ledger.Snapshot(snapshot);

        Assert.Equal(
            string.Concat(((string[])["", "B", "b"]).Select(name => $$"""{"Name":"{{name}}","Balance":1,"LastTransfer":null}""" + "\n")),
            Encoding.UTF8.GetString(snapshot.WrittenSpan));
    }

    [Theory]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"Name":"alice"}""")]
    public void A_broken_snapshot_is_refused(string snapshot) =>
        Assert.Throws<InvalidDataException>(() => _ledger.Restore(Encoding.UTF8.GetBytes(snapshot)));

    private static Digest StateOf(IStateMachine ledger) => ledger.Digest();
}
