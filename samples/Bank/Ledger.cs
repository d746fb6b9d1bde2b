using System.Buffers;
using System.Text;
using System.Text.Json;
using HotStuff.StateMachine;

namespace Bank;

/// <summary>The state machine: accounts and their balances, in memory or on disk.</summary>
public sealed class Ledger() : StoredStateMachine(new LedgerSnapshot())
{
    /// <summary>The largest deposit. A sum could overflow only with 9 billion accounts.</summary>
    public const long MaxDeposit = 1_000_000_000;

    /// <inheritdoc/>
    public override string StateMachineName => "bank";

    /// <summary>An account's key. Its bytes have the order of the name's character codes.</summary>
    internal static byte[] KeyOf(string account) => [(byte)'a', .. Encoding.BigEndianUnicode.GetBytes(account)];

    protected override void OnCommand(in CommandContext context, ReadOnlySpan<byte> command, IBufferWriter<byte> result) =>
        Write(result, Execute(Read(command), context.Time));

    protected override void OnQuery(ReadOnlySpan<byte> query, IBufferWriter<byte> result) => Write(result, Look(Read(query)));

    protected override void AddKeysToRead(ReadOnlySpan<byte> command, ICollection<byte[]> keys)
    {
        if (Read(command) is not Transfer transfer)
            return;
        keys.Add(KeyOf(transfer.From));
        keys.Add(KeyOf(transfer.To));
    }

    private Answer Execute(Command? command, DateTimeOffset? time) => command switch
    {
        OpenAccount open => Open(open),
        Transfer transfer => Move(transfer, time),
        _ => Look(command),
    };

    private Answer Look(Command? command) => command switch
    {
        GetBalance get when Find(get.Account) is { } account => Describe(account),
        GetBalance => new Answer(Outcome.NoSuchAccount),
        GetTotal => new Answer(Outcome.Done, State.ScanPrefix("a"u8).Sum(entry => Parse(entry.Value).Balance)),
        _ => new Answer(Outcome.NotUnderstood),
    };

    private Answer Open(OpenAccount open)
    {
        if (open.Deposit is < 0 or > MaxDeposit)
            return new Answer(Outcome.WrongAmount);
        if (KeyOf(open.Account).Length > IStateStore.MaxKeyBytes)
            return new Answer(Outcome.NotUnderstood);
        if (Find(open.Account) is not null)
            return new Answer(Outcome.AccountExists);
        return Save(new Account(open.Account, open.Deposit));
    }

    private Answer Move(Transfer transfer, DateTimeOffset? time)
    {
        if (transfer.Amount <= 0 || transfer.From == transfer.To)
            return new Answer(Outcome.WrongAmount);
        if (Find(transfer.From) is not { } payer || Find(transfer.To) is not { } payee)
            return new Answer(Outcome.NoSuchAccount);
        if (payer.Balance < transfer.Amount)
            return new Answer(Outcome.NotEnoughMoney, payer.Balance, payer.LastTransfer);

        // The time on which all replicas agree. DateTimeOffset.UtcNow would differ on each.
        Save(payee with { Balance = payee.Balance + transfer.Amount, LastTransfer = time });
        return Save(payer with { Balance = payer.Balance - transfer.Amount, LastTransfer = time });
    }

    private Account? Find(string name) => State.Find(KeyOf(name)) is { } value ? Parse(value) : null;

    private Answer Save(Account account)
    {
        State.Put(KeyOf(account.Name), JsonSerializer.SerializeToUtf8Bytes(account, BankJson.Default.Account));
        return Describe(account);
    }

    private static Account Parse(byte[] value) => JsonSerializer.Deserialize(value, BankJson.Default.Account)!;

    private static Answer Describe(Account account) => new(Outcome.Done, account.Balance, account.LastTransfer);

    /// <summary>The command that a client sent; null when it sent anything else. An exception would stop all replicas.</summary>
    private static Command? Read(ReadOnlySpan<byte> command)
    {
        try
        {
            return JsonSerializer.Deserialize(command, BankJson.Default.Command);
        }
        catch (Exception problem) when (problem is JsonException or NotSupportedException)
        {
            return null;
        }
    }

    private static void Write(IBufferWriter<byte> result, Answer answer) =>
        result.Write(JsonSerializer.SerializeToUtf8Bytes(answer, BankJson.Default.Answer));
}
