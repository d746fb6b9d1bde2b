using System.Collections.Immutable;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace Settlement;

// Commands take a company's name or id, and rows store the id. No command names its sender, so nobody can act for another.
public sealed record SetLimit(string Debtor, long Cents) : ICommand<Position>;
public sealed record Pay(string Payee, long Cents) : ICommand<Payment>;
[Since(2)] public sealed record DeletePayment(Guid Id) : ICommand<Payment>;
public sealed record GetPositions : IQuery<ImmutableArray<Position>>;
public sealed record GetPayment(Guid Id) : IQuery<Payment>;

/// <summary>What a counterparty owes a company, and the most that it may owe. A negative amount is the company's own debt.</summary>
public sealed record Position(string Company, string Counterparty, long Cents = 0, long LimitCents = 0);

public sealed record Payment(Guid Id, DateTimeOffset Time, string Payer, string Payee, long Cents);

public enum Problem { Invalid, OverLimit, TooManyCounterparties }

/// <summary>Companies pay each other on credit. Nobody issues money, and each company decides how much each other one may owe it.</summary>
public sealed class Ledger : TypedStateMachine
{
    private const long MaxCents = 1_000_000_000_000_000;
    private const int MaxCounterparties = 100;

    private readonly Table<(string Company, string Counterparty), Position> _positions = new("positions");
    private readonly Table<Guid, Payment> _payments = new("payments");

    public override string StateMachineName => "settlement";

    public override int LatestVersion => 3;

    private string Company => Caller?.Owner ?? throw new InvalidOperationException("the ledger needs a chain with authorities");

    public Position Apply(SetLimit limit)
    {
        var ours = PositionOf(Company, IdOf(limit.Debtor));
        Refuse(limit.Cents is < 0 or > MaxCents, Problem.Invalid);
        return Save(ours with { LimitCents = limit.Cents });
    }

    public Payment Apply(Pay pay)
    {
        var theirs = PositionOf(IdOf(pay.Payee), Company);
        Refuse(pay.Cents is < 1 or > MaxCents, Problem.Invalid);
        Refuse(theirs.Cents + pay.Cents > theirs.LimitCents, Problem.OverLimit);

        var ours = PositionOf(Company, theirs.Company);
        Save(theirs with { Cents = theirs.Cents + pay.Cents });
        Save(ours with { Cents = ours.Cents - pay.Cents });

        var payment = new Payment(NewId(), Now, Company, theirs.Company, pay.Cents);
        return _payments[payment.Id] = payment;
    }

    /// <summary>Frees the payer's storage quota. The debt stays, and the payment's receipts still verify.</summary>
    public Payment Apply(DeletePayment delete)
    {
        Refuse(!_payments.TryGetValue(delete.Id, out var payment) || payment.Payer != Company, Problem.Invalid);
        _payments.Remove(delete.Id);
        return payment;
    }

    public ImmutableArray<Position> Query(GetPositions get) => [.. _positions.Within(Company).Select(row => row.Value)];

    public Payment Query(GetPayment get) => _payments[get.Id];

    protected override string? WhyDenied(ClientGrant grant, object request) => request switch
    {
        _ when grant.Scope.Length > 0 => "the ledger has no scopes",
        SetLimit or Pay or DeletePayment or GetPositions or ReadChanges => null,
        GetPayment get when _payments.TryGetValue(get.Id, out var payment) && IsParty(grant, payment) => null,
        _ => "this is not your company's",
    };

    // Only a client without a filter can list rows. Any company can issue this grant, which shows it no more than its own replica does.
    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => grant.Name == "reports" ? null : new(
        change => change.StartsVersion
            || change.Caller?.Owner == grant.Owner
            || (change.Is<Pay, Payment>(out _, out var payment) && IsParty(grant, payment))
            || (change.Is<DeletePayment, Payment>(out _, out var deleted) && IsParty(grant, deleted)),
        row => !row.Is<(string Company, string Counterparty), Position>("positions", out var key, out _) || key.Company == grant.Owner);

    private static bool IsParty(ClientGrant grant, Payment payment) => payment.Payer == grant.Owner || payment.Payee == grant.Owner;

    // Debts can still be settled with a company that has left. Versions 1 and 2 accept anything that looks like an id.
    private string IdOf(string counterparty)
    {
        var member = Version >= 3 ? FindChainOwner(counterparty) : null;
        var id = member?.Id ?? counterparty;
        Refuse(id.Length != 64 || !id.All(char.IsAsciiHexDigitLower) || id == Company, Problem.Invalid);
        Refuse(Version >= 3 && member is null && !_positions.ContainsKey((Company, id)), Problem.Invalid);
        return id;
    }

    private Position PositionOf(string company, string counterparty) =>
        _positions.GetValueOrDefault((company, counterparty)) ?? new Position(company, counterparty);

    private Position Save(Position position)
    {
        // In versions 1 and 2, a company could otherwise fill the state of all replicas with invented counterparties.
        var key = (position.Company, position.Counterparty);
        Refuse(!_positions.ContainsKey(key) && _positions.Within(key.Company).Count() >= MaxCounterparties, Problem.TooManyCounterparties);
        return _positions[key] = position;
    }
}
