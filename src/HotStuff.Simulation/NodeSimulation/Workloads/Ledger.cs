using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>
/// The typed service that the seeds run. Every command appends a numbered posting, so the state shows the order of execution.
/// </summary>
internal class Ledger(params TableIndex<Ledger.Posting>[] laterIndexes) : TypedStateMachine
{
    private const int Budget = 5000;

    private static readonly TableIndex<int?, Posting> ByAccount = new("by-account", posting => posting.Account);

    private static readonly TableIndex<string, Voucher> ByCode = new("by-code", voucher => voucher.Code, unique: true);

    private readonly Table<long, Posting> _postings = new("postings", [ByAccount, .. laterIndexes]);
    private readonly Table<VoucherKey, Voucher> _vouchers = new("vouchers", ByCode);
    private readonly Table<long, bool> _queue = new("queue");
    private readonly Table<(string Bank, int Account), long> _balances = new("balances");
    private readonly Table<long, TimerId> _reminders = new("reminders");
    private readonly StrongBox<bool> _shortage = new();
    private readonly StrongBox<DateTimeOffset> _changedBefore = new();

    public enum Problem
    {
        Overdrawn,
        NoReminder,
    }

    public enum Kind
    {
        Deposit,
        Reminder,
        EndlessReminder,
        Cancellation,
        Alarm,
        Bonus,
        Voucher,
        Sweep,
    }

    [Flags]
    public enum Uses
    {
        None = 0,
        Shop = 1,
        Travel = 2,
    }

    // About three postings.
    internal override int StepBytes => 2048;

    protected Table<long, Posting> Postings => _postings;

    public override long MaxTableOperationsIn(int version) => Budget;

    public List<Posting> ReadPostings()
    {
        State.Tables.Begin(isCommand: false);
        var postings = new List<Posting>();
        string? cursor = null;
        do
        {
            var page = Query(new ListPostings(cursor));
            postings.AddRange(page.Items);
            cursor = page.Next;
        }
        while (cursor is not null);
        State.Tables.End();
        return postings;
    }

    public Posting Apply(Deposit deposit)
    {
        // The refusal must roll this posting back.
        var posting = Post(Kind.Deposit, deposit.Id, deposit.Account, deposit.Amount) with { Note = deposit.Note, Tag = NewId() };
        Refuse(posting.Balance < 0, Problem.Overdrawn, $"account {deposit.Account} is overdrawn");
        _postings[posting.Number] = Now < _changedBefore.Value ? posting with { Note = "changed" } : posting;
        return posting;
    }

    public Posting Apply(Remind remind)
    {
        _reminders[remind.Id] = ScheduleCancelable(Now + remind.After ?? DateTimeOffset.MaxValue, new Alarm(remind.Id));
        return Post(remind.After is null ? Kind.EndlessReminder : Kind.Reminder, remind.Id, account: 0, amount: 0);
    }

    public Posting Apply(Cancel cancel)
    {
        Refuse(!_reminders.TryGetValue(cancel.Reminder, out var timer) || !CancelTimer(timer), Problem.NoReminder);
        _reminders.Remove(cancel.Reminder);
        return Post(Kind.Cancellation, cancel.Id, account: 0, amount: 0, cancel.Reminder);
    }

    public Posting Apply(Alarm alarm)
    {
        _reminders.Remove(alarm.Reminder);
        return Post(Kind.Alarm, -alarm.Reminder, account: 0, amount: 0, alarm.Reminder);
    }

    /// <summary>Writes a row with many kinds of values. A code that exists and a key that is too long are refused.</summary>
    public Posting Apply(Issue issue)
    {
        var posting = Post(Kind.Voucher, issue.Id, account: 0, amount: 0);
        var key = new VoucherKey(issue.Holder, Now, NewId(), Kind.Voucher);
        _vouchers[key] = issue.Voucher;
        Require(_vouchers[key].Code == issue.Voucher.Code && _vouchers.Keys.Contains(key) && _vouchers.Values.Count() == _vouchers.Count);
        return posting;
    }

    /// <summary>Uses a table as a queue. That leaves long runs of removed keys, which scans on disk learn to skip.</summary>
    public Posting Apply(Sweep sweep)
    {
        var waiting = _queue.Keys.ToList();
        Require(waiting.Count == _queue.Count && !_queue.Between(0, waiting.FirstOrDefault()).Any());
        waiting.ForEach(key => _queue.Remove(key));
        var posting = Post(Kind.Sweep, sweep.Id, account: 0, amount: 0);
        for (var place = 0; place < sweep.Count; place++)
            _queue[(posting.Number % 4 * 1000) + place] = true;
        return posting;
    }

    /// <summary>A command that overflows a number, or its budget. Its posting must be rolled back.</summary>
    public Posting Apply(Overflow overflow) => Post(Kind.Deposit, overflow.Id, account: 0, amount: 0) with
    {
        Amount = overflow.Id % 2 == 0 ? checked(long.MaxValue + overflow.Id) : Enumerable.Repeat(0L, Budget).Count(_queue.ContainsKey),
    };

    public Statement Query(GetStatement query) => new(
        _postings.Count,
        _balances.GetValueOrDefault(("bank", query.Account)),
        _postings.By(ByAccount).EqualTo(query.Account).Descending().Select(row => row.Key).FirstOrDefault(),
        _balances.Within("bank").Sum(row => row.Value));

    public TablePage<Posting> Query(ListPostings query) => _postings.ByKey().ToPage(size: 16, query.Cursor);

#pragma warning disable MA0012 // Imitates the runtime.
    public bool Query(Exhaust query) => _shortage.Value ? throw new InsufficientMemoryException() : true;
#pragma warning restore MA0012

    /// <summary>Makes <see cref="Exhaust"/> fail on this replica.</summary>
    public void LimitMemory() => _shortage.Value = true;

    /// <summary>Makes the deposits before a time store another row, with the same result.</summary>
    public void ChangeRulesBefore(DateTimeOffset time) => _changedBefore.Value = time;

    protected override string? WhyDenied(ClientGrant grant, object request) =>
        grant.Scope.Length == 0 || request is ReadChanges or GetStatement { Account: 0 } ? null : "a tenant sees only the first account";

    protected override bool ScopeAllows(ClientGrant grant, object request) => request is ReadChanges or GetStatement;

    protected override ChangeFilter? ChangeFilterFor(ClientGrant grant) => grant.Scope.Length == 0
        ? null
        : new ChangeFilter(change => change.Is<Deposit>(out var deposit) && deposit.Account == 0, row => row.Table == "postings");

    protected Posting Post(Kind kind, long id, int account, long amount, long reminder = 0)
    {
        Require(Caller is null || FindChainOwner(Caller.OwnerName)?.Id == Caller.Owner);
        var balance = _balances[("bank", account)] = _balances.GetValueOrDefault(("bank", account)) + amount;
        var number = _postings.Count + 1;
        return _postings[number] = new Posting(number, kind, id, account, amount, balance, Now, reminder, Note: "", Tag: null);
    }

    protected static void Require(bool isConsistent)
    {
        if (!isConsistent)
            throw new InvalidOperationException("A table contradicts itself.");
    }

    /// <summary>A row of the ledger. <paramref name="Id"/> identifies the request that caused it.</summary>
    public sealed record Posting(
        long Number,
        Kind Kind,
        long Id,
        int Account,
        long Amount,
        long Balance,
        DateTimeOffset Time,
        long Reminder,
        string Note,
        Guid? Tag);

    public sealed record Deposit(long Id, int Account, long Amount, string Note) : ICommand<Posting>;

    public sealed record VoucherKey(string Holder, DateTimeOffset Issued, Guid Id, Kind Kind);

    [JsonDerivedType(typeof(Discount), "discount")]
    [JsonDerivedType(typeof(Gift), "gift")]
    public abstract record Voucher(string Code);

    public sealed record Discount(string Code, decimal Rate, Uses Uses, ImmutableSortedSet<string> Shops) : Voucher(Code);

    public sealed record Gift(string Code, ImmutableSortedDictionary<string, int> Items, ImmutableArray<DateTimeOffset> Days)
        : Voucher(Code);

    public sealed record Issue(long Id, string Holder, Voucher Voucher) : ICommand<Posting>;

    public sealed record Sweep(long Id, int Count) : ICommand<Posting>;

    public sealed record Overflow(long Id) : ICommand<Posting>;

    public sealed record Remind(long Id, TimeSpan? After) : ICommand<Posting>;

    public sealed record Cancel(long Id, long Reminder) : ICommand<Posting>;

    [TimerOnly]
    public sealed record Alarm(long Reminder) : ICommand<Posting>;

    public sealed record GetStatement(int Account) : IQuery<Statement>;

    /// <summary>The number of all postings, an account's balance and its last posting, and the sum of all balances.</summary>
    public sealed record Statement(long Postings, long Balance, long LastOfAccount, long Total);

    public sealed record Exhaust : IQuery<bool>;

    public sealed record ListPostings(string? Cursor) : IQuery<TablePage<Posting>>;
}

/// <summary>The next release of the ledger, with version 2 of the rules.</summary>
internal sealed class LedgerVersion2(params TableIndex<Ledger.Posting>[] laterIndexes) : Ledger([ByRequest, .. laterIndexes])
{
    private static readonly TableIndex<long, Posting> ByRequest = new("by-request", posting => posting.Id, since: 2);

    [Since(2)]
    private readonly Table<Kind, int> _openingCounts = new("opening-counts");

    [Since(2)]
    private readonly Table<Guid, ImmutableArray<long>> _bonuses = new("bonuses");

    public override int LatestVersion => 2;

    public Posting Apply(Bonus bonus)
    {
        _bonuses[NewId()] = [bonus.Id];
        return Post(Kind.Bonus, bonus.Id, bonus.Account, amount: 7);
    }

    protected override IReadOnlyList<TableMigration> MigrationsTo(int version) => version == 2
        ? [Postings.ForEachRow((_, posting) => _openingCounts[posting.Kind] = _openingCounts.GetValueOrDefault(posting.Kind) + 1)]
        : [];

    protected override void Begin(int version)
    {
        if (version != 2)
            return;
        _bonuses[Guid.Empty] = [];
        Require(Postings.By(ByRequest).SequenceEqual(Postings.OrderBy(row => row.Value.Id)));
        Require(_openingCounts.Values.Sum() == Postings.Count);
    }

    [Since(2)]
    public sealed record Bonus(long Id, int Account) : ICommand<Posting>;
}
