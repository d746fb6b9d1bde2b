namespace HotStuff.Typed.Tests.Members;

// The example of docs/build/rights.md.
public sealed record Open(string Account) : ICommand;
public sealed record Pay(string From, string To, long Cents) : ICommand<Payment>;
public sealed record Balance(string Account) : IQuery<long>;
public sealed record Payment(string Payer, string Payee);
public sealed record Account(string Owner, long Cents);

public sealed class Accounts : TypedStateMachine
{
    private readonly Table<string, Account> _accounts = new("accounts");

    public override int LatestVersion => 2;

    public void Apply(Open open)
    {
        Refuse(_accounts.ContainsKey(open.Account), Problem.Invalid);
        _accounts[open.Account] = new Account(Caller!.Owner, Cents: 0);
    }

    public Payment Apply(Pay pay)
    {
        Refuse(pay.Cents is < 1 or > 1_000_000 || !_accounts.ContainsKey(pay.To), Problem.Invalid);
        return new Payment(Add(pay.From, -pay.Cents), Add(pay.To, pay.Cents));
    }

    public long Query(Balance balance) => _accounts[balance.Account].Cents;

    protected override string? WhyDenied(ClientGrant grant, object request) => request switch
    {
        Open or ReadChanges => null,
        Pay pay when Owns(grant, pay.From) => null,
        Balance balance when Owns(grant, balance.Account) => null,
        _ => "the account is not yours",
    };

    protected override bool ScopeAllows(ClientGrant grant, object request) => request is Pay or Balance or ReadChanges;

    protected override ChangeFilter ChangeFilterFor(ClientGrant grant) => new(
        change => change.Is<Pay>(out var pay) && (Owns(grant, pay.From) || Owns(grant, pay.To)),
        row => row.Is<string, Account>("accounts", out var account, out _) && Owns(grant, account));

    private bool Owns(ClientGrant grant, string account) =>
        _accounts.GetValueOrDefault(account)?.Owner == grant.Owner && account.StartsWith(grant.Scope, StringComparison.Ordinal);

    private string Add(string name, long cents) => (_accounts[name] = _accounts[name] with { Cents = _accounts[name].Cents + cents }).Owner;
}
