using System.Collections.Immutable;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace PrivateValues;

/// <summary>The replicated part: commitments, readers and erasures. Derive your state machine from it.</summary>
public abstract class ValueRules : TypedStateMachine
{
    /// <summary>The most values that one sender can make one reader hold.</summary>
    public const int MaxValues = 1000;

    private const int MaxReaders = 16;

    private readonly Table<ValueKey, ValueRow> _values = new("values");
    private readonly Table<(Pair Pair, Guid Id), ValueKey> _held = new("held");
    private readonly Table<Pair, Inbox> _inboxes = new("inboxes");
    private readonly Table<string, Contact> _contacts = new("contacts");

    protected string Member => Caller?.Owner ?? throw new InvalidOperationException("private values need a chain with owners");

    public void Apply(PublishContact publish)
    {
        Refuse(publish.Contact.Port is < 1 or > ushort.MaxValue || !IsHash(publish.Contact.Fingerprint), ValueProblem.Invalid);
        _contacts[Member] = publish.Contact;
    }

    public void Apply(AcknowledgeValue acknowledge)
    {
        var row = RowOf(acknowledge.Key);
        Refuse(row.Commitment != acknowledge.Commitment, ValueProblem.Invalid);
        _values[row.Key] = row with { Undelivered = row.Undelivered.Remove(Member) };
    }

    public void Apply(EraseValue erase) => Erase(RowOf(new ValueKey(Member, erase.Id)));

    public void Apply(ExpireValue expire) => Erase(_values[expire.Key]);

    public void Apply(ConfirmErasure confirm)
    {
        var row = RowOf(confirm.Key);
        Refuse(!row.IsErased, ValueProblem.Invalid);
        Release(row);
    }

    public PeerList Query(GetPeers get)
    {
        // A former member has no contact, but its values must still be erased.
        var peers =
            from id in ChainOwners.Select(owner => owner.Id).Union(_inboxes.Within(Member).Select(inbox => inbox.Key.Sender))
            select new Peer(id, FindChainOwner(id)?.Name ?? id, ContactOf(id), _inboxes.GetValueOrDefault(new Pair(Member, id))?.Revision);
        return new PeerList(Member, [.. peers]);
    }

    public TablePage<ValueRow> Query(ListValues list) =>
        _held.ByKey().Within(new Pair(Member, list.Sender)).ToPage(200, list.Cursor, (_, key) => _values[key]);

    public bool Query(IsValueErased value) => _values.GetValueOrDefault(new ValueKey(Member, value.Id)) is { IsErased: true };

    public ValueRow Query(AuthorizeFetch fetch)
    {
        // No member is looked up by its fingerprint, so publishing another member's gains nothing and blocks nobody.
        var row = RowOf(new ValueKey(Member, fetch.Id));
        Refuse(!row.Readers.Any(reader => ContactOf(reader)?.Fingerprint == fetch.Fingerprint), ValueProblem.NotEntitled);
        Refuse(row.IsErased, ValueProblem.Erased);
        return row;
    }

    protected override string? WhyDenied(ClientGrant grant, object request) => grant.Scope.Length > 0 ? "this service has no scopes" : null;

    /// <summary>Registers a value of the caller for readers, given by name or id. Repeating a registration returns its row.</summary>
    protected ValueRow Register(Guid id, string commitment, ImmutableArray<string> readers, DateTimeOffset eraseAt)
    {
        Refuse(!IsHash(commitment) || readers.Length is 0 or > MaxReaders, ValueProblem.Invalid);
        ImmutableArray<string> ids = [.. readers.Select(IdOfReader).Distinct()];
        var key = new ValueKey(Member, id);
        if (_values.TryGetValue(key, out var row))
        {
            Refuse(row.IsErased, ValueProblem.Erased);
            Refuse(row.Commitment != commitment || row.EraseAt != eraseAt || !row.Readers.SequenceEqual(ids), ValueProblem.IdInUse);
            return row;
        }

        Refuse(eraseAt <= Now, ValueProblem.Invalid, "the time of erasure has passed");
        row = new ValueRow(key, commitment, eraseAt, Readers: ids, Undelivered: ids, Holders: ids.Add(Member));
        foreach (var pair in PairsOf(row))
        {
            var count = _inboxes.GetValueOrDefault(pair)?.Count ?? 0;
            Refuse(pair.Holder != Member && count >= MaxValues, ValueProblem.TooManyValues);
            _inboxes[pair] = new Inbox(count + 1, NewId());
            _held[(pair, id)] = key;
        }

        Schedule(eraseAt, new ExpireValue(key));
        return _values[key] = row;
    }

    /// <summary>Removes the caller from the readers, so that its host deletes its copy. It works without the sender.</summary>
    protected void Decline(ValueRow row)
    {
        Refuse(!row.Readers.Contains(Member), ValueProblem.NotEntitled);
        Release(row with { Readers = row.Readers.Remove(Member) });
    }

    protected bool IsReaderOf(ValueKey key) => _values[key].Readers.Contains(Member);

    /// <summary>The row of a value that the caller has sent or may read.</summary>
    protected ValueRow RowOf(ValueKey key)
    {
        Refuse(!_values.TryGetValue(key, out var row), ValueProblem.NotFound);
        Refuse(key.Sender != Member && !row.Readers.Contains(Member), ValueProblem.NotEntitled);
        return row;
    }

    private static bool IsHash(string text) => text.Length == 64 && text.All(char.IsAsciiHexDigitLower);

    private static IEnumerable<Pair> PairsOf(ValueRow row) => row.Holders.Select(holder => new Pair(holder, row.Key.Sender));

    private Contact? ContactOf(string id) => FindChainOwner(id) is null ? null : _contacts.GetValueOrDefault(id);

    private string IdOfReader(string? reader)
    {
        var owner = FindChainOwner(reader ?? "");
        Refuse(owner is null || owner.Id == Member, ValueProblem.Invalid, $"'{reader}' is not another member");
        return owner.Id;
    }

    private void Release(ValueRow row)
    {
        var pair = new Pair(Member, row.Key.Sender);
        if (_held.Remove((pair, row.Key.Id)))
            _inboxes[pair] = new Inbox(_inboxes[pair].Count - 1, NewId());
        _values[row.Key] = row with { Holders = row.Holders.Remove(Member) };
    }

    private void Erase(ValueRow row)
    {
        if (row.IsErased)
            return;
        _values[row.Key] = row with { IsErased = true };
        foreach (var pair in PairsOf(row))
            _inboxes[pair] = _inboxes[pair] with { Revision = NewId() };
    }

    private sealed record Pair(string Holder, string Sender);

    // Unlike a counter, the revision does not repeat after a restore.
    private sealed record Inbox(int Count, Guid Revision);
}
