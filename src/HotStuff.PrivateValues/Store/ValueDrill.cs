using HotStuff.Offline;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.PrivateValues;

/// <summary>Compares the state of a drill with directories of values. It only reads them, so their hosts may be running.</summary>
internal sealed class ValueDrill(DrilledState state)
{
    private const int MaxNamed = 10;

    // The logs of erasures are read once for this many lacking values, so that neither has to fit into memory.
    private const int MaxLacking = 64 * 1024;

    // The names of a member's folders and notes start with this many digits of its id.
    private const int MemberDigits = 16;

    private readonly byte[] _buffer = new byte[Commitment.ChunkBytes];

    /// <inheritdoc cref="IDrilledPart.Drill"/>
    public List<string> Run(IReadOnlyList<string> folders)
    {
        var count = Rows().LongCount();
        if (count == 0)
            return folders.Count == 0 ? [] : ["The state refers to no private values."];
        var summary = $"The state refers to {count} private value{(count == 1 ? "" : "s")}, and backups and archives contain none.";
        if (folders.Count == 0)
            return [$"{summary} To check yours, also name your data-private or its BackupDirectory."];
        var members = folders.SelectMany(MembersIn, (folder, member) => (Member: member, Files: new DiskFiles(folder)));
        var results = members.GroupBy(one => one.Member, one => one.Files, (member, copies) => Check(member, [.. copies]))
            .ToLookup(one => one.Fails);
        return results[true].Any()
            ? throw new StoreException($"the chain could be restored, but {string.Join("; ", results[true].Select(one => one.Text))}. "
                + "Name a newer copy, or the host must fetch them from their other holders")
            : [summary, .. results[false].Select(one => $"{one.Text}.")];
    }

    private static List<string> MembersIn(string folder)
    {
        var names = Directory.Exists(folder) ? Directory.EnumerateFileSystemEntries(folder).Select(path => Path.GetFileName(path)) : [];
        return names.Where(name => name.Length > MemberDigits && name[..MemberDigits].All(char.IsAsciiHexDigit))
            .Select(name => name[..MemberDigits]).Distinct().ToList() is [_, ..] members
            ? members
            : throw new StoreException($"{Path.GetDirectoryName(folder)} has no private values of this chain: name another copy");
    }

    private IEnumerable<ValueRow> Rows()
    {
        var prefix = LedgerKeys.Row(sender: "");
        using var cursor = state.Entries.OpenCursor();
        cursor.Seek(prefix, KeyValueCommand.EndOf(prefix));
        for (var done = 0L; cursor.IsValid; cursor.Next())
        {
            state.Progress.Count("checked", "private values", done++);
            if (ValueRow.Read(cursor.Value) is { IsErased: false } row && row.EraseAt > state.Now.ToUnixTimeMilliseconds())
                yield return row;
        }
    }

    /// <summary>A value counts as present if any of the member's copies has it.</summary>
    private (bool Fails, string Text) Check(string member, DiskFiles[] copies)
    {
        var (intact, erased, lost, named) = (0L, 0L, 0L, new List<string>());
        var files = Rows().Where(IsHeld).Chunk(Ids.PerPack)
            .SelectMany(rows => rows.GroupBy(row => (row.Sender, Name: Shelf.NameOf(row.Id, row.Length))));
        foreach (var ofSender in files.SelectMany(Lacking).Chunk(MaxLacking).SelectMany(some => some.GroupBy(one => one.Sender)))
        {
            // A running host may erase values meanwhile, so its logs are read last.
            var lacking = ofSender.ToDictionary(one => one.Id, one => one.IsDamaged);
            erased += ShelvesOf(ofSender.Key).SelectMany(shelf => shelf.RecordedAmong(lacking.Keys.ToHashSet())).Count(lacking.Remove);
            lost += lacking.Count;
            named.AddRange(lacking.Take(MaxNamed - named.Count)
                .Select(one => $"{one.Key} of {NameOf(ofSender.Key)} is {(one.Value ? "damaged" : "missing")}"));
        }

        if (lost > MaxNamed)
            named.Add("...");
        return (lost > 0, lost > 0
            ? $"{NameOf(member)} lacks {lost} of its {intact + lost} private values: {string.Join(", ", named)}"
            : $"The private values of {NameOf(member)} are complete: {intact} intact, and {erased} erased or revoked since the backup");

        bool IsHeld(ValueRow row) =>
            row.Holders.Any(holder => holder.State == HolderState.Holding && holder.Member.StartsWith(member, StringComparison.Ordinal));

        IEnumerable<Shelf> ShelvesOf(string sender) =>
            copies.Select(copy => new Shelf(copy, Holder.FolderOf(member, sender), HostRuntime.Default));

        IEnumerable<(string Sender, Guid Id, bool IsDamaged)> Lacking(IGrouping<(string Sender, string Name), ValueRow> rows)
        {
            var (left, damaged) = (rows.ToList(), new HashSet<Guid>());
            foreach (var shelf in ShelvesOf(rows.Key.Sender))
            {
                using var file = shelf.Open(rows.Key.Name);
                intact += left.RemoveAll(row => IsIntact(file, row));
                damaged.UnionWith(left.Select(row => row.Id).Where(id => file.Has(id) || (file.IsEmpty && file.Stream.Length > 0)));
            }

            return left.Select(row => (rows.Key.Sender, row.Id, damaged.Contains(row.Id)));
        }
    }

    private bool IsIntact(ValueFile file, ValueRow row)
    {
        if (!file.Has(row))
            return false;
        using var hash = Commitment.Begin(row.Sender, row.Id);
        var salted = file.SeekTo(row.Id);
        for (var left = Commitment.SaltBytes + row.Length; left > 0; left -= _buffer.Length)
        {
            var chunk = _buffer.AsSpan(0, Math.Min(left, _buffer.Length));
            salted.ReadExactly(chunk);
            hash.AppendData(chunk);
        }

        return hash.GetHashAndReset().AsSpan().SequenceEqual(row.Commitment);
    }

    private string NameOf(string member) =>
        state.Names.All.FirstOrDefault(owner => owner.Id.StartsWith(member, StringComparison.Ordinal))?.Name ?? member;
}
