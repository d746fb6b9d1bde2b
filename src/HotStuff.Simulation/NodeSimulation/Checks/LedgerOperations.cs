using HotStuff.Client;
using HotStuff.Typed;
using static HotStuff.NodeSimulation.Ledger;

namespace HotStuff.NodeSimulation;

/// <summary>
/// What the clients of the <see cref="Ledger"/> asked and were told. The postings give the order of execution, so checking linearizability
/// needs no search: each request must take effect after everything that had completed when it began, and before it returns.
/// </summary>
internal sealed class LedgerOperations(NodeWorld world)
{
    private readonly List<Call> _calls = [];
    private readonly List<Read> _reads = [];
    private readonly Dictionary<string, long> _seenBy = new(StringComparer.Ordinal);

    // The highest posting that a completed command or ordered read has shown.
    private long _seen;

    // Orders the beginnings and ends of requests.
    private long _clock;

    public static IEnumerable<Posting> PendingReminders(List<Posting> postings) =>
        postings.Where(posting => posting.Kind == Kind.Reminder && !postings.Exists(end => end.Reminder == posting.Id));

    /// <summary>Forgets what a restore has lost. Every later read must see the postings that it has kept.</summary>
    public void ContinueFrom(List<Posting> kept)
    {
        _calls.RemoveAll(call => !kept.Exists(posting => posting.Id == call.Id));
        _reads.Clear();
        _seenBy.Clear();
        _seen = kept.Count;
    }

    public Call Begin(string client, long id, ICommand<Posting> command, bool isKeyed)
    {
        var call = new Call(client, id, command, ++_clock, _seen);
        _calls.Add(call);
        Trace($"{client} sends {command.GetType().Name} {id}{(isKeyed ? " with a key" : "")}");
        return call;
    }

    public void Answered(Call call, Posting posting)
    {
        call.Answer = posting;
        See(call.Client, posting.Number);
        Trace($"{call.Client} gets posting {posting.Number} for {call.Id}");
    }

    public void Refused(Call call, RefusedException refusal)
    {
        call.Refusal = refusal;
        Trace($"{call.Client} is refused {call.Id}: {refusal.Code}");
        if (refusal.Kind == RefusalKind.RequestReused || (refusal.Kind == RefusalKind.Failed && call.Command is not Overflow))
            world.Fail(Checks.Linearizable, $"{call.Client} was wrongly refused {call.Command}: {refusal.Message}");
    }

    public void Failed(Call call, HotStuffClientException failure)
    {
        call.Failure = failure;
        Trace($"{call.Client} fails with {call.Id}: MayHaveRun is {failure.MayHaveRun}");
    }

    /// <summary>A linearizable read sees everything that has completed. A query only promises the client's own commands.</summary>
    public Read BeginRead(string client, int account, bool isLinearizable) =>
        new(client, account, isLinearizable, isLinearizable ? _seen : _seenBy.GetValueOrDefault(client));

    public void Answered(Read read, Statement statement)
    {
        _reads.Add(read with { Answer = statement, Ended = ++_clock });
        if (read.IsLinearizable)
            See(read.Client, statement.Postings);
        Trace($"{read.Client} {(read.IsLinearizable ? "reads" : "queries")} {statement}");
    }

    public void Verify(List<Posting> postings)
    {
        foreach (var twice in postings.GroupBy(posting => posting.Id).Where(same => same.Count() > 1))
            world.Fail(twice.Key < 0 ? Checks.TimerFiresOnce : Checks.RunsOnce, $"request {twice.Key} ran {twice.Count()} times");
        var codes = _calls.Where(call => postings.Exists(posting => posting.Id == call.Id)).DistinctBy(call => call.Id)
            .Select(call => call.Command).OfType<Issue>().CountBy(issue => issue.Voucher.Code, StringComparer.Ordinal);
        foreach (var (code, _) in codes.Where(code => code.Value > 1))
            world.Fail(Checks.Linearizable, $"the unique index has accepted the code {code} twice");
        if (postings.Find(posting => posting.Id > 0 && !_calls.Exists(call => call.Id == posting.Id)) is { } stray)
        {
            world.Fail(Checks.OneHistory, $"no client of this history has asked for {stray}");
            return;
        }

        var byId = postings.DistinctBy(posting => posting.Id).ToDictionary(posting => posting.Id);
        foreach (var calls in _calls.GroupBy(call => call.Id))
            Verify([.. calls], byId.GetValueOrDefault(calls.Key), postings);
        foreach (var read in _reads)
            Verify(read, postings);
        foreach (var ends in postings.Where(posting => posting.Reminder != 0).GroupBy(posting => posting.Reminder))
        {
            var due = byId[ends.Key].Time + ((Remind)_calls.Find(call => call.Id == ends.Key)!.Command).After ?? DateTimeOffset.MaxValue;
            if (ends.Count() > 1 || ends.Any(end => end.Kind == Kind.Alarm && end.Time < due))
                world.Fail(Checks.TimerFiresOnce, $"reminder {ends.Key}, due at {due:O}, ended with {string.Join(" and ", ends)}");
            var whilePending = postings[(int)byId[ends.Key].Number..(int)(ends.First().Number - 1)];
            var overdue = whilePending.FindAll(posting => posting.Time >= due && posting.Time > byId[ends.Key].Time);
            if (overdue.Find(posting => posting.Kind != Kind.Alarm) is { } early)
                world.Fail(Checks.Linearizable, $"{early} ran before reminder {ends.Key}, which was due at {due:O}");
            if (overdue.Exists(alarm => alarm.Time < ends.First().Time))
                world.Count("timers left to a later block");
        }
    }

    /// <summary>Checks all calls of one request. There are several if it has an idempotency key.</summary>
    private void Verify(List<Call> calls, Posting? posting, List<Posting> postings)
    {
        if (calls.Find(call => call.Answer is not null && call.Answer != posting) is { } wrong)
            world.Fail(Checks.Linearizable, $"{wrong.Client} got {wrong.Answer}, but the chain has {posting}");
        if (posting is null)
        {
            if (calls.Find(call => call.Refusal?.Is(Problem.Overdrawn) == true) is { Command: Deposit deposit } refused
                && !Enumerable.Range((int)calls[0].Seen, postings.Count - (int)calls[0].Seen + 1)
                    .Any(count => BalanceAfter(postings, count, deposit.Account) + deposit.Amount < 0))
            {
                world.Fail(Checks.Linearizable, $"{refused.Client} was refused {deposit}, which never overdraws the account");
            }

            return;
        }

        var reason = calls[0].Refusal?.Message ?? calls[0].Failure?.Message;
        if (calls.TrueForAll(call => call.Refusal is not null || call.Failure is { MayHaveRun: false }))
            world.Fail(Checks.MayHaveRun, $"{calls[0].Client} was told that request {posting.Id} has not run: {reason}");
        if (posting.Number <= calls[0].Seen)
            world.Fail(Checks.Linearizable, $"{posting} precedes posting {calls[0].Seen}, which had completed before it was sent");
    }

    private void Verify(Read read, List<Posting> postings)
    {
        var count = (int)Math.Clamp(read.Answer!.Postings, 0, postings.Count);
        var expected = new Statement(
            count,
            BalanceAfter(postings, count, read.Account),
            postings.Take(count).LastOrDefault(posting => posting.Account == read.Account)?.Number ?? 0,
            postings.Take(count).Sum(posting => posting.Amount));
        if (read.Answer != expected)
            world.Fail(Checks.Linearizable, $"{read.Client} read {read.Answer}, but the chain had {expected}");
        if (count < read.Seen)
            world.Fail(Checks.Linearizable, $"{read.Client} saw {count} postings after posting {read.Seen} had completed");
        if (postings.Take(count).FirstOrDefault(posting => _calls.Find(call => call.Id == posting.Id)?.Began > read.Ended) is { } later)
            world.Fail(Checks.Linearizable, $"{read.Client} read {later} before it was sent");
    }

    private static long BalanceAfter(List<Posting> postings, int count, int account) =>
        postings.Take(count).Where(posting => posting.Account == account).Sum(posting => posting.Amount);

    private void See(string client, long posting)
    {
        _seen = Math.Max(_seen, posting);
        _seenBy[client] = Math.Max(_seenBy.GetValueOrDefault(client), posting);
    }

    private void Trace(string text)
    {
        if (world.IsTraced)
            world.Note(text);
    }

    /// <summary>One call of a command. <paramref name="Seen"/> is the highest posting that had completed when it began.</summary>
    public sealed record Call(string Client, long Id, ICommand<Posting> Command, long Began, long Seen)
    {
        public Posting? Answer { get; set; }

        public RefusedException? Refusal { get; set; }

        public HotStuffClientException? Failure { get; set; }
    }

    /// <summary>A read or query, which must show at least the posting <paramref name="Seen"/>.</summary>
    public sealed record Read(string Client, int Account, bool IsLinearizable, long Seen)
    {
        public Statement? Answer { get; init; }

        public long Ended { get; init; }
    }
}
