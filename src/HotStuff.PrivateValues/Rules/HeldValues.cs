namespace HotStuff.PrivateValues;

/// <summary>The private values as the service's own requests use them.</summary>
internal interface IRuleValues
{
    /// <inheritdoc cref="IMachinePart.Admit"/>
    void Admit(object command, ReadOnlySpan<byte> json);

    ValueRow? Find(PrivateValue value);

    void Save(ValueRow row);
}

/// <summary>
/// Ties values to the service's rows. It saves them only when the request is complete, so the order of its steps does not matter: a value
/// may leave one row before it enters the next, and the rules may revoke its only holder before they grant it to another.
/// </summary>
internal sealed class HeldValues(MachineState state, ValueLedger ledger) : IRuleValues, IRowTracker
{
    private const int ListedBytes = Ids.MemberBytes + Ids.Bytes;

    private readonly OrderedDictionary<Name, ValueRow> _changed = [];
    private readonly HashSet<Name> _admitted = [];

    public void Begin()
    {
        _changed.Clear();
        _admitted.Clear();
    }

    public void Admit(object command, ReadOnlySpan<byte> json)
    {
        if (!PartObjects.MayBeIn(command.GetType()))
            return;
        var contained = new List<object>();
        PartObjects.Write(command, TypedJson.In(state.JsonRules).GetTypeInfo(command.GetType()), JsonText.Utf8, contained);
        foreach (var value in contained.Cast<PrivateValue>())
        {
            // A sender that has passed a value on cannot tell it from another with the same request identifier.
            var row = Refusals.RequireOwn(value, state.Caller, one => Find(one) is { } own && own.IsFor(one.Sender) ? own : null);
            Save(row.Stage == Stage.Untracked ? row.Released(Stage.Untracked) : row);
            _admitted.Add(Name.Of(value));
        }
    }

    public ValueRow? Find(PrivateValue value)
    {
        state.Budget.Spend();
        return Find(Name.Of(value)) is { } row && Convert.ToHexStringLower(row.Commitment) == value.Commitment ? row : null;
    }

    public void Save(ValueRow row) => _changed[Name.Of(row)] = row;

    /// <summary>Each row has a list of its values, so the counts do not depend on how a later version reads the row.</summary>
    public void Track(ReadOnlySpan<byte> row, IReadOnlyList<object> held)
    {
        var key = LedgerKeys.HeldBy(row);
        var before = (state.Tables.Find(key) ?? []).Chunk(ListedBytes)
            .Select(one => new Name(Convert.ToHexStringLower(one, 0, Ids.MemberBytes), Ids.Read(one.AsSpan(Ids.MemberBytes)))).ToList();
        var (listed, values) = (before.ToHashSet(), held.Cast<PrivateValue>());
        // Only its sender releases a value. The rules may have read another's from a text, which nobody has checked.
        var added = values.Where(value => !listed.Contains(Name.Of(value))).Select(Find).OfType<ValueRow>()
            .Where(value => value.Stage != Stage.Untracked && (value.Stage != Stage.Registered || value.Sender == state.Caller?.Owner))
            .DistinctBy(Name.Of).ToList();
        listed.ExceptWith(values.Select(Name.Of));
        if (added.Count == 0 && listed.Count == 0)
            return;

        state.Budget.SpendOperations(listed.Count);
        foreach (var value in before.Where(listed.Contains).Select(one => Find(one)!))
            Save(value with { Rows = value.Rows - 1 });
        foreach (var value in added)
            Save(value.Released(Stage.Stored) with { Rows = value.Rows + 1 });
        var after = before.Except(listed).Concat(added.Select(Name.Of)).ToList();
        if (after.Count == 0)
            state.Tables.Delete(key);
        else
            state.Tables.Put(key, Encode(after));
    }

    public void Complete()
    {
        if (_changed.Count == 0)
            return;
        ledger.Queues.Batch(_changed.Values, row => ledger.Save(
            row is not { Stage: Stage.Registered, IsErased: false } || !_admitted.Contains(Name.Of(row)) ? row
            : row.EraseAt != ValueRow.Never ? row.Released(Stage.Released)
            : throw Refusals.Invalid($"no row holds the value {row.Id}: store it in a table, or share it with a time of erasure")));
        foreach (var (reader, sender) in _changed.Values.SelectMany(NewReadersOf).Distinct())
        {
            // Others may use a second share, so that a sender cannot block their grants by filling the first.
            if (ledger.WhyFull(reader, sender, values: 0, bytes: 0, shares: sender == state.Caller?.Owner ? 1 : 2) is { } detail)
                throw Refusals.InRules(PrivateValueProblem.ReaderShareFull, detail);
        }
    }

    public string? PayerOf(ReadOnlySpan<byte> key) => LedgerKeys.SenderIn(key);

    private static IEnumerable<(string Reader, string Sender)> NewReadersOf(ValueRow row) => Enumerable.Range(1, row.Holders.Length - 1)
        .Where(index => Place.Of(row, index).IsCounted && !Place.Of(row.Origin, index).IsCounted)
        .Select(index => (row.Holders[index].Member, row.Sender));

    private static byte[] Encode(List<Name> values)
    {
        var bytes = new byte[values.Count * ListedBytes];
        foreach (var (index, (sender, id)) in values.Index())
        {
            Convert.FromHexString(sender, bytes.AsSpan(index * ListedBytes), out _, out _);
            id.TryWriteBytes(bytes.AsSpan((index * ListedBytes) + Ids.MemberBytes), bigEndian: true, out _);
        }

        return bytes;
    }

    private ValueRow? Find(Name name) => _changed.GetValueOrDefault(name) ?? ledger.Find(name.Sender, name.Id);

    private readonly record struct Name(string Sender, Guid Id)
    {
        public static Name Of(PrivateValue value) => new(value.Sender, value.Id);

        public static Name Of(ValueRow row) => new(row.Sender, row.Id);

        // A sender chooses its ids, and could give them all the same Guid.GetHashCode.
        public override int GetHashCode()
        {
            var hash = default(HashCode);
            hash.AddBytes(Ids.BytesOf(Id));
            return hash.ToHashCode();
        }
    }
}
