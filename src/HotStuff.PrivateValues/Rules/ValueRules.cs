namespace HotStuff.PrivateValues;

/// <summary>The commands and queries of private values. They are part of typed format 5, and any member may send any input.</summary>
internal sealed class ValueRules(MachineState state, ValueLedger ledger, Func<int, ReaderShare> shareIn)
{
    public const string AllMembers = "*";
    public const int MaxReaders = 100;
    public const int MaxIds = 1024;
    public const int MaxPage = 4 * MaxIds;
    public const int RequestBytes = 16;

    private string Caller => state.Clock.Format < 5
        ? throw Invalid("private values need typed format 5: see docs/reference/typed-format.md")
        : state.Caller?.Owner ?? throw Invalid("private values need a chain with authorities, and a client with a grant");

    public Registration Apply(RegisterPrivateValues register)
    {
        var sender = Caller;
        if (register.Values.Length > Ids.PerPack || register.Readers.Length > MaxReaders + 1)
            throw Invalid($"a command may have {Ids.PerPack} values and {MaxReaders} readers");
        ImmutableArray<string> readers =
            [.. register.Readers.SelectMany(IdsOf).Where(id => id != sender).Distinct().Order(StringComparer.Ordinal)];
        if (readers.Length > MaxReaders)
            throw Invalid($"a value may have {MaxReaders} readers");
        return new Registration(readers, [.. register.Values.Select(value => TryAdd(sender, readers, value)).OfType<Rejection>()]);
    }

    public void Apply(AcknowledgePrivateValues acknowledge)
    {
        foreach (var (row, holder) in OwnRows(acknowledge.Sender, acknowledge.Ids, HolderState.Awaiting))
            ledger.Change(row, holder, HolderState.Holding);
    }

    public void Apply(ErasePrivateValues erase)
    {
        foreach (var (row, holder) in OwnRows(erase.Sender, erase.Ids, HolderState.Awaiting, HolderState.Holding))
        {
            if (holder == 0)
                ledger.Erase(row);
            else
                ledger.Change(row, holder, HolderState.Erasing);
        }
    }

    public void Apply(ConfirmPrivateErasures confirm)
    {
        foreach (var (row, holder) in OwnRows(confirm.Sender, confirm.Ids, HolderState.Erasing))
            ledger.Change(row, holder, HolderState.Done);
    }

    public void Apply(ExpirePrivateValues expire) => ledger.Expire(expire.Sender, expire.Pack);

    public void Apply(PublishPrivateContact publish)
    {
        // A fingerprint has the form of a member's id.
        if (publish.Contact is { Port: < 1 or > ushort.MaxValue } or { Replica: < 0 } || !Ids.IsMember(publish.Contact.Fingerprint))
            throw Invalid("the port, the fingerprint or the replica is invalid");
        ledger.SetContacts(Caller, ContactsBut(publish.Contact.Replica).Append(publish.Contact).TakeLast(ContactList.Max));
    }

    public void Apply(WithdrawPrivateContact withdraw) => ledger.SetContacts(Caller, ContactsBut(withdraw.Replica));

    public Overview Query(GetPrivatePeers get) => new(
        Caller,
        Members(),
        [
            .. ledger.AccountsOf(Caller).Select(one =>
                new Backlog(one.Sender, [.. Enum.GetValues<Work>().Where(queue => one.Account.Queued[(int)queue] > 0)])),
        ]);

    public FoundValues Query(GetPrivateValues get)
    {
        Check(get.Sender, get.Ids.Length, MaxIds);
        return new FoundValues([.. get.Ids.Select(id => ledger.FindEncoded(get.Sender, id)).OfType<byte[]>()], Members());
    }

    public IdPage Query(ListPrivateValues list)
    {
        var holder = Check(list.Sender, list.Size, MaxPage);
        var visited = (list.Queue is { } queue
            ? ledger.QueueOf(holder, list.Sender, queue, list.After).Select(id => (Id: id, IsListed: true))
            : ledger.RowsOf(list.Sender, list.After).Select(row => (row.Id, IsListed: row.StateOf(holder) == HolderState.Holding)))
            .Take(list.Size).ToList();
        return new IdPage(
            [.. visited.Where(one => one.IsListed).Select(one => one.Id)],
            visited.Count > 0 && visited.Count == list.Size ? visited[^1].Id : null,
            ledger.AccountOf(holder, list.Sender).Queued[(int)Work.Erase]);
    }

    private static RuleRefusal Invalid(string detail) => Refusals.InRules(PrivateValueProblem.ValueInvalid, detail);

    /// <summary>Returns the caller.</summary>
    private string Check(string sender, int count, int max) =>
        Ids.IsMember(sender) && count <= max ? Caller : throw Invalid($"a request needs a member's id, and may name {max} values");

    private IEnumerable<Contact> ContactsBut(int? replica) => ledger.ContactsOf(Caller).Where(contact => contact.Replica != replica);

    private ImmutableArray<Peer> Members() =>
        [.. state.Owners.Current.Select(owner => new Peer(owner.Id, owner.Name, ledger.ContactsOf(owner.Id)))];

    private IEnumerable<string> IdsOf(string reader) => reader == AllMembers
        ? state.Owners.Current.Select(owner => owner.Id)
        : [state.Owners.Find(reader)?.Id ?? throw Invalid($"the reader '{reader[..Math.Min(reader.Length, 100)]}' is not a member")];

    /// <summary>The rows in which the caller has one of the states. Others are skipped, so that a batch and its retry never fail.</summary>
    private IEnumerable<(ValueRow Row, int Holder)> OwnRows(string sender, ImmutableArray<Guid> ids, params HolderState[] states)
    {
        var caller = Check(sender, ids.Length, MaxIds);
        foreach (var id in ids)
        {
            if (ledger.Find(sender, id) is { } row && row.IndexOf(caller) is >= 0 and var at && states.Contains(row.Holders[at].State))
                yield return (row, at);
        }
    }

    private Rejection? TryAdd(string sender, ImmutableArray<string> readers, NewValue value)
    {
        if (value is not { Commitment.Length: ValueRow.CommitmentBytes, Length: >= 0 and <= PrivateValue.MaxLength }
            || value.Request is { Length: not RequestBytes } || ledger.FindEncoded(sender, value.Id) is not null)
        {
            throw Invalid($"the value {value.Id} is malformed, or its id is in use");
        }

        if (value.Request is { } request && ledger.FindRequest(sender, request) is { } earlier)
            return new Rejection(value.Id, Earlier: earlier);
        var eraseAt = value.EraseAt?.ToUnixTimeMilliseconds() ?? ValueRow.Never;
        if (eraseAt <= ledger.Now)
            return new Rejection(value.Id, PrivateValueProblem.ValueInvalid, "the time of erasure has passed");
        var share = shareIn(state.Version);
        foreach (var reader in readers)
        {
            if (ledger.AccountOf(reader, sender) is var held && (held.Values >= share.Values || held.Bytes + value.Length > share.Bytes))
            {
                var detail = FormattableString.Invariant(
                    $"{state.Owners.Find(reader)!.Name} holds at most {share.Values} values and {share.Bytes} bytes of one sender");
                return new Rejection(value.Id, PrivateValueProblem.ReaderShareFull, $"{detail}: erase some, or raise the share");
            }
        }

        ledger.Add(new ValueRow
        {
            Id = value.Id,
            Commitment = value.Commitment,
            Length = value.Length,
            EraseAt = eraseAt,
            Due = Math.Min(eraseAt, ledger.Now + ValueLedger.UnusedMilliseconds),
            Request = value.Request ?? [],
            Holders = [.. readers.Prepend(sender).Select(member => (member, HolderState.Done))],
        });
        return null;
    }
}
