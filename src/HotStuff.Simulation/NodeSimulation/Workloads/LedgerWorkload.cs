using System.Collections.Immutable;
using System.Text;
using HotStuff.Client;
using HotStuff.StateMachine;
using HotStuff.Typed;
using static HotStuff.NodeSimulation.Ledger;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Clients of the <see cref="Ledger"/>, which use commands, idempotency keys, timers, reads, queries, receipts and changes.
/// </summary>
internal sealed class LedgerWorkload(NodeWorld world) : Workload(world)
{
    private const int Accounts = 3;

    private readonly LedgerOperations _history = new(world);
    private readonly List<(long Id, ICommand<Posting> Command)> _keyed = [];
    private readonly List<long> _reminders = [];
    private readonly List<Posting> _followed = [];
    private readonly List<Change> _feed = [];
    private readonly List<(Receipt Receipt, Block? Block)> _receipts = [];
    private List<Posting> _postings = [];
    private long _lastId;
    private int? _version;

    public override int LatestVersion => 2;

    public override IStateMachine CreateMachine(int version)
    {
        var ledger = version == 1 ? new Ledger() : new LedgerVersion2();
        ledger.Failures.Listener = (name, exception) =>
        {
            if (name.StartsWith(UnmigratedRows.Begin, StringComparison.Ordinal))
                World.Fail(Checks.Invariant, $"{name} has thrown: {exception.Message}", exception);
        };
        return ledger;
    }

    public override byte[] Garbage(byte[] junk, SimulatedProcess process) => junk.Length == 0 ? [] : Envelope.Command(
        RequestKind.Command,
        process.RandomBytes(16),
        process.Time.GetUtcNow().AddHours(junk[0] % 4 == 0 ? 1000 : 0.5).ToUnixTimeMilliseconds(),
        Envelope.Call(junk[0] % 3 == 0 ? nameof(Deposit) : "Unknown", junk));

    public override void Start()
    {
        _history.ContinueFrom(ReadPostings());
        _followed.Clear();
        _feed.Clear();
        _keyed.Clear();
        _version = null;
        base.Start();
        var subscriber = NewClient("subscriber");
        World.Launch(subscriber.Process, () => FollowAsync(subscriber));
    }

    /// <summary>
    /// Reads the ledger, once every timer has fired. Only the hosts' own ticks can make that happen, so this sends no command.
    /// </summary>
    public override async Task FinishAsync(SimulatedProcess judge)
    {
        while (LedgerOperations.PendingReminders(_postings = ReadPostings()).Any())
            await judge.Delay(TimeSpan.FromMilliseconds(500));
    }

    public override string? WhyUnfinished() =>
        _followed.Count < _postings.Count ? $"the subscriber, which has {_followed.Count} of {_postings.Count} changes" : null;

    public override void Verify()
    {
        var postings = ReadPostings();
        _history.Verify(postings);
        var ledger = new LedgerVersion2();
        new ExportCheck(World).Verify(ledger, _feed, postings);
        VerifyGarbageIsNotStored(ledger);
        VerifyReceipts();
        if (_followed.Zip(postings).FirstOrDefault(pair => pair.First != pair.Second) is ({ } followed, var posting))
            World.Fail(Checks.ChangesInOrder, $"the subscriber got {followed} in place of {posting}");
    }

    /// <summary>With the final epochs, a receipt is valid exactly if the chain has kept its block, and the epoch that has signed.</summary>
    private void VerifyReceipts()
    {
        var recent = World.Genesis.Trusting(World.Operator.Validators.First(node => !node.IsByzantine).Drive.Blocks.Handovers);
        foreach (var (receipt, block) in _receipts.Where(one => one.Receipt.Content.Origin is not null))
        {
            var isKept = block is not null && World.Chain.Find(block.Height)?.Id == block.Id;
            if (receipt.Verify(recent, out var problem) is null ? isKept && block!.Epoch == receipt.Content.Epoch : !isKept)
                World.Fail(Checks.ProofsAreTrue, $"the receipt of the {(isKept ? "kept" : "lost")} {block} is misjudged: {problem}");
            World.Count(isKept ? "lasting receipts" : "lost receipts");
        }
    }

    public override (Func<Task> Allowed, Func<Task>[] Forbidden) RequestsOf(SimulatedClient tenant)
    {
        World.Launch(tenant.Process, () => TryAsync(() => FollowScopeAsync(tenant)));
        return (
            () => tenant.Typed.ReadAsync(new GetStatement(Account: 0)),
            [
                () => tenant.Typed.ReadAsync(new GetStatement(Account: 1)),
                () => tenant.Typed.QueryAsync(new ListPostings(Cursor: null)),
                () => tenant.Typed.SendAsync(new Deposit(++_lastId, Account: 0, Amount: 1, Note: "")),
            ]);
    }

    protected override Task RequestAsync(SimulatedClient client)
    {
        var (dice, id) = (client.Dice, ++_lastId);
        switch (dice.Below(19))
        {
            case 0 when id % 3 == 0:
                return RemindTogetherAsync(client);
            case 0:
                _reminders.Add(id);
                return SendAsync(client, id, new Remind(id, dice.Chance(150) ? null : TimeSpan.FromMilliseconds(dice.Below(3000))));
            case 1 when _reminders.Count > 0:
                return SendAsync(client, id, new Cancel(id, _reminders[^1]));
            case 2 when _keyed.Count > 0:
                var (earlier, command) = _keyed[^dice.Between(1, Math.Min(2, _keyed.Count))];
                return SendAsync(client, earlier, command, isKeyed: true);
            case 2 or 3 or 4:
                _keyed.Add((id, NewDeposit(id, dice)));
                return SendAsync(client, id, _keyed[^1].Command, isKeyed: true);
            case 5 or 6 or 7:
                return ReadAsync(client, dice.Below(Accounts), isLinearizable: dice.Chance(400));
            case 8:
                return SendAsync(client, id, new LedgerVersion2.Bonus(id, dice.Below(Accounts)));
            case 9:
                var ids = Enumerable.Range(0, dice.Between(2, 12)).Select(_ => ++_lastId).ToList();
                return Task.WhenAll(ids.Select(one => SendAsync(client, one, NewDeposit(one, dice))));
            case 10 when _reminders.Count > 0 && dice.Chance(500):
                return RingEarlyAsync(client);
            case 11 when dice.Chance(500):
                return SubscribeElsewhereAsync(client);
            case 12:
                _keyed.Add((id, new Issue(id, new string('h', dice.Chance(100) ? 1200 : 3), NewVoucher(dice))));
                return SendAsync(client, id, _keyed[^1].Command, isKeyed: true);
            case 13:
                return SweepAsync(client);
            case 14 when dice.Chance(400):
                return SendAsync(client, id, new Overflow(id));
            case 15 or 16:
                return ReadAroundAsync(client, NewDeposit(id, dice));
            default:
                return SendAsync(client, id, NewDeposit(id, dice));
        }
    }

    protected override Task WriteAsync(SimulatedClient client) =>
        SendAsync(client, ++_lastId, new Deposit(_lastId, client.Dice.Below(Accounts), Amount: 1, Note: ""));

    private static Deposit NewDeposit(long id, Dice dice) =>
        new(id, dice.Below(Accounts), dice.Between(-40, 60), new string(dice.Pick(['x', 'é', '"']), dice.Pick([0, 0, 10, 600])));

    private static Voucher NewVoucher(Dice dice) => dice.Chance(500)
        ? new Discount($"code {dice.Below(3)}", 0.50m, Uses.Shop | Uses.Travel, ["b", "a"])
        : new Gift($"code {dice.Below(3)}", ImmutableSortedDictionary<string, int>.Empty.Add("tea", 2), [VirtualClock.Start]);

    /// <summary>The first read gives a liar an answer that the deposit makes stale.</summary>
    private async Task ReadAroundAsync(SimulatedClient client, Deposit deposit)
    {
        await ReadAsync(client, deposit.Account, isLinearizable: true);
        await SendAsync(client, deposit.Id, deposit);
        await ReadAsync(client, deposit.Account, isLinearizable: true);
    }

    /// <summary>Sets more timers than a block of typed format 5 runs.</summary>
    private Task RemindTogetherAsync(SimulatedClient client)
    {
        var after = TimeSpan.FromMilliseconds(client.Dice.Below(3000));
        var ids = Enumerable.Range(0, client.Dice.Between(6, 14)).Select(_ => ++_lastId).ToList();
        _reminders.AddRange(ids);
        return Task.WhenAll(ids.Select(id => SendAsync(client, id, new Remind(id, after))));
    }

    private async Task SweepAsync(SimulatedClient client)
    {
        foreach (var count in new[] { client.Dice.Pick([3, 80]), 0 })
            await SendAsync(client, ++_lastId, new Sweep(_lastId, count));
    }

    private async Task SendAsync(SimulatedClient client, long id, ICommand<Posting> command, bool isKeyed = false)
    {
        var call = _history.Begin(client.Name, id, command, isKeyed);
        var key = isKeyed ? $"key-{id}" : null;
        try
        {
            _history.Answered(call, client.Dice.Chance(150) ? await SendWithReceiptAsync() : await client.Typed.SendAsync(command, key));
        }
        catch (RefusedException refusal)
        {
            _history.Refused(call, refusal);
            // A command that comes too late has not been served.
            if (refusal.Kind == RefusalKind.TooLate)
                throw new HotStuffClientException(ClientFailure.TimedOut, refusal.Message, refusal);
        }
        catch (HotStuffClientException failure)
        {
            _history.Failed(call, failure);
            throw;
        }

        async Task<Posting> SendWithReceiptAsync()
        {
            var (posting, receipt) = await client.Typed.SendWithReceiptAsync(command, key);
            _receipts.Add((receipt, World.Chain.Find(receipt.Content.Height)));
            var proven = Receipt.Read(receipt.ToJson()).Verify(World.Genesis, out var problem);
            if (proven is null || ProvenRequest.TryRead(proven) is not { } request
                || TypedJson.ReadLeniently<Posting>(request.Answer.Span) != posting
                || (request.IsCommand<Deposit, Posting>(out var deposit, out _) && !deposit.Equals(command)))
            {
                World.Fail(Checks.ProofsAreTrue, $"the receipt of {client.Name} does not prove {posting}: {problem}");
            }

            return posting;
        }
    }

    private async Task ReadAsync(SimulatedClient client, int account, bool isLinearizable)
    {
        var (read, query) = (_history.BeginRead(client.Name, account, isLinearizable), new GetStatement(account));
        if (!isLinearizable || client.Dice.Chance(700))
        {
            _history.Answered(read, isLinearizable ? await client.Typed.ReadAsync(query) : await client.Typed.QueryAsync(query));
            return;
        }

        var (statement, receipt) = await client.Typed.ReadWithReceiptAsync(query);
        _history.Answered(read, statement);
        _receipts.Add((receipt, World.Chain.Find(receipt.Content.Height)));
        if (receipt.Verify(World.Genesis, out var problem) is not { } proven
            || ProvenRequest.TryRead(proven)?.IsQuery<GetStatement, Statement>(out var asked, out var told) != true
            || (asked, told) != (query, statement))
        {
            World.Fail(Checks.ProofsAreTrue, $"the receipt of {client.Name} does not prove {statement}: {problem}");
        }

        // The response depends on who answers. Only the replicas' states must stay equal.
        if (!World.Genesis.Limits.Format.KeepsReads)
            await client.Raw.SubmitAsync((byte[])[(byte)RequestKind.Query, .. Envelope.Call(new Exhaust(), TypedJson.Latest)]);
    }

    private async Task RingEarlyAsync(SimulatedClient client)
    {
        try
        {
            await client.Typed.SendAsync(new Alarm(_reminders[^1]));
            World.Fail(Checks.TimerFiresOnce, $"{client.Name} has run the command of a timer");
        }
        catch (Exception exception) when (exception is RefusedException or HotStuffClientException { Reason: ClientFailure.Denied })
        {
            // As it should be.
        }
    }

    /// <summary>Subscribes at a position that the chain does not have, as a subscriber of a restored chain would.</summary>
    private async Task SubscribeElsewhereAsync(SimulatedClient client)
    {
        var position = _followed.Count > 0 && client.Dice.Chance(500) ? new ChangePosition(1, history: 1) : new ChangePosition(10_000, 0);
        try
        {
            await foreach (var change in client.Typed.ChangesAfterAsync(position))
            {
                World.Fail(Checks.ChangesInOrder, $"{client.Name} got change {change.Number} after {position}, which the chain never had");
                break;
            }
        }
        catch (ChangesGoneException gone) when (gone.IsOtherHistory)
        {
            // As it should be.
        }
    }

    /// <summary>Follows the change feed. Sometimes it takes its time, or subscribes again from its position.</summary>
    private async Task FollowAsync(SimulatedClient subscriber)
    {
        var position = default(ChangePosition);
        while (true)
        {
            await PersistAsync(subscriber.Process, async () =>
            {
                await foreach (var change in subscriber.Typed.ChangesAfterAsync(ChangePosition.Parse($"{position}")))
                {
                    if (change.Number != position.Number + 1)
                        World.Fail(Checks.ChangesInOrder, $"the subscriber got change {change.Number} after change {position.Number}");
                    position = change.Position;
                    Take(change);
                    if (subscriber.Dice.Chance(50) && !World.IsHealed)
                        await subscriber.Process.Delay(World.Plan.Think);
                    if (subscriber.Dice.Chance(50))
                        break;
                }

                return true;
            });
        }
    }

    private async Task FollowScopeAsync(SimulatedClient tenant)
    {
        await foreach (var change in tenant.Typed.ChangesAsync())
        {
            var isOwn = change.Is<Deposit>(out var deposit) && deposit.Account == 0;
            if (change.IsHidden == isOwn || change.Rows?.Any(row => row.Table != "postings") == true)
                World.Fail(Checks.Rights, $"the tenant sees change {change.Number}, {change.Name}, or a row that is not its own");
        }
    }

    private void Take(Change change)
    {
        if (change.Version > _version && !change.StartsVersion && _version is not null)
            World.Fail(Checks.ChangesInOrder, $"the subscriber was not told that version {change.Version} has begun");
        _version = change.Version;
        _feed.Add(change);
        if (change.StartsVersion)
            return;
        var posting = TypedJson.ReadLeniently<Posting>(change.Answer.Span);
        _followed.Add(posting);
        if (change.Parts != default)
            World.Count("changes in parts");
        // Only typed format 1 has neither versions nor rows.
        if (change.Version is not null
            && change.Rows?.Any(row => row.Is<long, Posting>("postings", out _, out var written) && written == posting) != true)
        {
            World.Fail(Checks.ChangesInOrder, $"change {change.Number} lacks its row: {Encoding.UTF8.GetString(change.Command.Span)}");
        }
    }

    /// <summary>Each valid request may leave one stored response.</summary>
    private void VerifyGarbageIsNotStored(Ledger ledger)
    {
        using var entry = ((IStoredMachine)ledger).Store.Entries.OpenCursor();
        var kinds = new List<OwnEntry>();
        for (entry.Seek([0], [1]); entry.IsValid; entry.Next())
            kinds.Add((OwnEntry)entry.Key[1]);
        if (kinds.Count(kind => kind == OwnEntry.RequestId) != kinds.Count(kind => kind == OwnEntry.NamedResponse))
            World.Fail(Checks.Bounded, "the index of request ids does not match the stored responses");
        var responses = kinds.Count(kind => kind is OwnEntry.Format2Response or OwnEntry.NamedResponse or OwnEntry.UnnamedResponse);
        if (responses > _lastId)
            World.Fail(Checks.Bounded, $"the state has {responses} responses after {_lastId} valid requests");
    }

    /// <summary>The postings that the committed blocks give. A query would get none during a migration.</summary>
    private List<Posting> ReadPostings()
    {
        var ledger = new LedgerVersion2();
        _ = World.Chain.Replay(ledger).Last();
        return ledger.ReadPostings();
    }
}
