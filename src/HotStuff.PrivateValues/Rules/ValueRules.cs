namespace HotStuff.PrivateValues;

/// <summary>The commands and queries of private values. They are part of the typed format, and any member may send any input.</summary>
internal sealed class ValueRules(MachineState state, PrivateValueTable table)
{
    public const string AllMembers = "*";
    public const int MaxReaders = 100;
    public const int MaxIds = 1024;
    public const int MaxPage = 4 * MaxIds;
    public const int RequestBytes = 16;

    private ValueLedger Ledger => table.Ledger;

    private string Caller => state.Clock.Format < 5
        ? throw Refusals.Invalid("private values need typed format 5: see docs/reference/typed-format.md")
        : state.Caller?.Owner ?? throw Refusals.Invalid("private values need a chain with authorities, and a client with a grant");

    public Registration Apply(RegisterPrivateValues register)
    {
        var sender = Caller;
        if (register.Values.Length > Ids.PerPack || register.Readers.Length > MaxReaders + 1)
            throw Refusals.Invalid($"a command may have {Ids.PerPack} values and {MaxReaders} readers");
        ImmutableArray<string> readers =
            [.. register.Readers.SelectMany(IdsOf).Where(id => id != sender).Distinct().Order(StringComparer.Ordinal)];
        if (readers.Length > MaxReaders)
            throw Refusals.Invalid($"a value may have {MaxReaders} readers");
        var outcomes = new List<Rejection?>();
        Ledger.Queues.Batch(register.Values, value => outcomes.Add(TryAdd(sender, readers, value)));
        return new Registration(readers, [.. outcomes.OfType<Rejection>()]);
    }

    public void Apply(AcknowledgePrivateValues acknowledge) => Change(acknowledge.Sender, acknowledge.Ids, (row, self) =>
        row.StateOf(self) == HolderState.Awaiting ? row.With(self, HolderState.Holding) : null);

    public void Apply(ErasePrivateValues erase) => Change(erase.Sender, erase.Ids, (row, self) =>
        self != row.Sender ? GivenUp(row, self) : row is { IsErased: false, Rows: 0 } ? row.Erased() : null);

    public void Apply(DropPrivateValues drop) => Change(drop.Sender, drop.Ids, Dropped);

    public void Apply(ConfirmPrivateErasures confirm) => Change(confirm.Sender, confirm.Ids, (row, self) =>
        row.StateOf(self) == HolderState.Erasing ? row.With(self, HolderState.Done) : null);

    public int Apply(ExpireDuePrivateValues expire) =>
        Ledger.Queues.TakeDue(Check(expire.Sender, 0, 0), expire.Sender, Ledger.Now, id => Ledger.Save(Ledger.Find(expire.Sender, id)!));

    public void Apply(ExpirePrivateValues expire) => Ledger.RunTimer(expire.Sender, expire.Pack);

    public void Apply(PublishPrivateContact publish)
    {
        // A fingerprint has the form of a member's id.
        if (publish.Contact is { Port: < 1 or > ushort.MaxValue } or { Replica: < 0 } || !Ids.IsMember(publish.Contact.Fingerprint))
            throw Refusals.Invalid("the port, the fingerprint or the replica is invalid");
        Ledger.SetContacts(Caller, ContactsBut(publish.Contact.Replica).Append(publish.Contact).TakeLast(ContactList.Max));
    }

    public void Apply(WithdrawPrivateContact withdraw) => Ledger.SetContacts(Caller, ContactsBut(withdraw.Replica));

    public Overview Query(GetPrivatePeers get) => new(
        Caller,
        Members(),
        [
            .. Ledger.Queues.AccountsOf(Caller).Select(one => new Backlog(
                one.Sender,
                [.. Enum.GetValues<Work>().Where(queue => one.Account.Queued[(int)queue] > 0)],
                one.Account.Due == ValueRow.Never ? null : one.Account.Due)),
        ]);

    public FoundValues Query(GetPrivateValues get)
    {
        Check(get.Sender, get.Ids.Length, MaxIds);
        return new FoundValues([.. Ledger.FindEncoded(get.Sender, get.Ids)], Members());
    }

    public IdPage Query(ListPrivateValues list)
    {
        var holder = Check(list.Sender, list.Size, MaxPage);
        var visited = (list.Queue is { } queue
            ? Ledger.Queues.QueueOf(holder, list.Sender, queue, list.After).Select(id => (Id: id, IsListed: true))
            : Ledger.RowsOf(list.Sender, list.After).Select(row => (row.Id, IsListed: row.IsAt(holder))))
            .Take(list.Size).ToList();
        return new IdPage(
            [.. visited.Where(one => one.IsListed).Select(one => one.Id)],
            visited.Count > 0 && visited.Count == list.Size ? visited[^1].Id : null,
            Ledger.Queues.AccountOf(holder, list.Sender).Queued[(int)Work.Erase]);
    }

    /// <summary>The only holder first hands the value to the readers that await it.</summary>
    private static ValueRow? GivenUp(ValueRow row, string member) =>
        row.MembersIn(HolderState.Holding, HolderState.Handing) is [var only] && only == member
            ? row.With(member, HolderState.Handing)
            : Dropped(row, member);

    private static ValueRow? Dropped(ValueRow row, string member) =>
        row.IsFor(member) || row.IsAt(member) ? row.With(member, HolderState.Erasing) : null;

    /// <summary>Returns the caller.</summary>
    private string Check(string sender, int count, int max) =>
        Ids.IsMember(sender) && count <= max
            ? Caller
            : throw Refusals.Invalid($"a request needs a member's id, and may name {max} values");

    private IEnumerable<Contact> ContactsBut(int? replica) => Ledger.ContactsOf(Caller).Where(contact => contact.Replica != replica);

    private ImmutableArray<Peer> Members() =>
        [.. state.Owners.Current.Select(owner => new Peer(owner.Id, owner.Name, Ledger.ContactsOf(owner.Id)))];

    private IEnumerable<string> IdsOf(string reader) => reader == AllMembers
        ? state.Owners.Current.Select(owner => owner.Id)
        : [state.Owners.Find(reader)?.Id ?? throw Refusals.NoMember(reader)];

    /// <summary>Skips the values for which the change is null, so that a batch and its retry never fail.</summary>
    private void Change(string sender, ImmutableArray<Guid> ids, Func<ValueRow, string, ValueRow?> change)
    {
        var caller = Check(sender, ids.Length, MaxIds);
        Ledger.Queues.Batch(ids, id =>
        {
            if (Ledger.Find(sender, id) is { } row && change(row, caller) is { } changed)
                Ledger.Save(changed);
        });
    }

    private Rejection? TryAdd(string sender, ImmutableArray<string> readers, NewValue value)
    {
        if (value is not { Commitment.Length: ValueRow.CommitmentBytes, Length: >= 0 and <= PrivateValue.MaxLength }
            || value.Request is { Length: not RequestBytes } || Ledger.Find(sender, value.Id) is not null)
        {
            throw Refusals.Invalid($"the value {value.Id} is malformed, or its id is in use");
        }

        // No command has succeeded with a value that was erased unused, so a retry needs a new one.
        if (value.Request is { } request && Ledger.FindRequest(sender, request) is { } earlier
            && Ledger.Find(sender, earlier) is not { IsErased: true, Stage: Stage.Registered })
        {
            return new Rejection(value.Id, Earlier: earlier);
        }

        if (state.Tracker is not null && !Ids.IsOfHistory(value.Id, state.Context.HistoryMark))
            return new Rejection(value.Id, PrivateValueProblem.ValueUnavailable, "the chain was restored meanwhile: share the value again");
        var eraseAt = value.EraseAt?.ToUnixTimeMilliseconds() ?? ValueRow.Never;
        if (eraseAt <= Ledger.Now)
            return new Rejection(value.Id, PrivateValueProblem.ValueInvalid, "the time of erasure has passed");
        if (readers.Select(reader => Ledger.WhyFull(reader, sender, values: 1, value.Length)).FirstText() is { } full)
            return new Rejection(value.Id, PrivateValueProblem.ReaderShareFull, full);
        Ledger.Save(new ValueRow
        {
            Id = value.Id,
            Commitment = value.Commitment,
            Length = value.Length,
            EraseAt = eraseAt,
            Due = Math.Min(eraseAt, Ledger.Now + ValueLedger.UnusedMilliseconds),
            Request = value.Request ?? [],
            Holders = [(sender, HolderState.Holding), .. readers.Select(reader => (reader, HolderState.Named))],
            Stage = Stage.Registered,
            NamedReaders = readers.Length,
        });
        return null;
    }
}
