using System.Globalization;
using System.Text;

namespace HotStuff.Typed;

/// <summary>
/// What decides how the stored rows and timers are read (docs/internals/typed-encoding.md). Each line of a contract has a version, a table
/// or a timer's command as its subject, and one of the subject's <see cref="ContractLines"/>, separated by tabs.
/// </summary>
/// <remarks>
/// The state has only the subjects that were ever stored. So a build with a further table replays old blocks to the same state.
/// </remarks>
internal sealed class StoredContract(Declarations declarations, MachineState state)
{
    public const string Step = "Start the previous program, and put the change under a new version of the rules (docs/build/versions.md). "
        + "On a development chain, delete the data instead";

    private readonly SortedSet<string> _subjects = new(StringComparer.Ordinal);
    private readonly Dictionary<(int Version, string Subject), string[]> _lines = [];
    private List<ITable> _unrecorded = [];
    private int? _generation;
    private int _version;

    private static ReadOnlySpan<byte> Key => [0, (byte)OwnEntry.Contract];

    private static ReadOnlySpan<byte> Timers => [0, (byte)OwnEntry.Timer];

    private string Recorded => state.Store.Entries.TryGet(Key, out var text) ? Encoding.UTF8.GetString(text) : "";

    /// <summary>The contract of all that this program may store.</summary>
    public string Describe(int latestVersion)
    {
        var timers = declarations.OwnHandlersIn(latestVersion)
            .Where(one => one.TimerOnlySince != int.MaxValue || one.Request.IsDefined(typeof(ClientsMaySendAttribute), inherit: false));
        string[] subjects = [.. declarations.Tables.Select(one => SubjectOf(one.Table)), .. timers.Select(SubjectOf)];
        return string.Concat(Enumerable.Range(1, latestVersion).Select(version => TextOf(version, subjects)));
    }

    /// <exception cref="ContractException">This program would read the state differently than the one that wrote it.</exception>
    public void RequireOwn()
    {
        if (WhyMisread(Recorded, int.MaxValue) is { } problem)
            throw new ContractException(problem);
    }

    /// <summary>Describes the first difference from a contract's versions up to the given one; null if there is none.</summary>
    public string? WhyMisread(string contract, int lastVersion)
    {
        foreach (var recorded in Parse(contract).Where(subject => subject.Key.Version <= lastVersion))
        {
            var (version, subject) = recorded.Key;
            var own = LinesOf(version, subject);
            if (!own.SequenceEqual(recorded, StringComparer.Ordinal))
            {
                return string.Create(CultureInfo.InvariantCulture, $"this program would misread the {subject} of version {version}. ")
                    + $"Stored: {Listed(recorded.Except(own))}. This program: {Listed(own.Except(recorded))}. {Step}";
            }
        }

        return null;

        static string Listed(IEnumerable<string> lines) => string.Join("; ", lines.DefaultIfEmpty("no such line"));
    }

    /// <summary>Call it before each command. The first one in typed format 6 records what the earlier formats have stored.</summary>
    public void NoteFormat()
    {
        if (_version == 0 || _generation != state.Store.Generation)
            NoteWrites();
    }

    /// <summary>Records the subjects of the writes that have just been committed, and follows a new version.</summary>
    public void NoteWrites()
    {
        if (!state.Format.StoresContract)
            return;
        if (_generation != state.Store.Generation)
            Load();
        // The next version's indexes are being stored already.
        var (version, known) = (state.Version + (state.Clock.Phase == VersionPhase.Indexing ? 1 : 0), _subjects.Count);
        using (var entries = _version == 0 ? state.Store.Entries.OpenPass() : state.Tables.OpenChanges())
        {
            if (entries is not null)
                AddSubjectsIn(entries, version);
        }

        if (_subjects.Count > known || (known > 0 && version != _version))
            state.Store.Put(Key, Encoding.UTF8.GetBytes(TextOf(version, _subjects)));
        _version = version;
    }

    private static string SubjectOf(ITable table) => $"table {table.Name}";

    private static string SubjectOf(Handler timer) => $"timer {timer.Request.Name}";

    private static ILookup<(int Version, string Subject), string> Parse(string contract) => contract.Split('\n')
        .Select(line => line.Split('\t', 3)).Where(fields => fields.Length == 3)
        .ToLookup(fields => (int.Parse(fields[0], CultureInfo.InvariantCulture), fields[1]), fields => fields[2]);

    private void Load()
    {
        var recorded = Parse(Recorded).Select(subject => subject.Key).ToList();
        _subjects.Clear();
        _subjects.UnionWith(recorded.Select(one => one.Subject));
        _unrecorded = [.. declarations.Tables.Select(one => one.Table).Where(table => !_subjects.Contains(SubjectOf(table)))];
        (_generation, _version) = (state.Store.Generation, recorded.FirstOrDefault().Version);
    }

    private void AddSubjectsIn(EntryCursor entries, int version)
    {
        for (var i = _unrecorded.Count - 1; i >= 0; i--)
        {
            entries.Seek(_unrecorded[i].CountKey);
            if (!entries.IsValid || entries.IsRemoval || !entries.Key.SequenceEqual(_unrecorded[i].CountKey))
                continue;
            _subjects.Add(SubjectOf(_unrecorded[i]));
            _unrecorded.RemoveAt(i);
        }

        for (entries.Seek(Timers); entries.IsValid && entries.Key.StartsWith(Timers); entries.Next())
        {
            if (!entries.IsRemoval && declarations.Find(Envelope.NameOf(entries.Value), isQuery: false, version) is { IsOfPart: false } own)
                _subjects.Add(SubjectOf(own));
        }
    }

    private string TextOf(int version, IEnumerable<string> subjects) => string.Concat(subjects.SelectMany(subject =>
        LinesOf(version, subject).Select(line => string.Create(CultureInfo.InvariantCulture, $"{version}\t{subject}\t{line}\n"))));

    /// <summary>Empty if the version lacks the subject.</summary>
    private string[] LinesOf(int version, string subject)
    {
        if (_lines.TryGetValue((version, subject), out var lines))
            return lines;
        var tables = declarations.Tables.Where(one => one.Since <= version && SubjectOf(one.Table) == subject).Select(one => one.Table);
        var timers = declarations.OwnHandlersIn(version).Where(one => !one.IsQuery && SubjectOf(one) == subject).Select(one => one.Request);
        return _lines[(version, subject)] =
            [.. new ContractLines([.. tables], timers, version, isStored: true).All.Select(line => line.ReplaceLineEndings(@"\n"))];
    }
}
