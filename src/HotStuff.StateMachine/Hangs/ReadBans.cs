namespace HotStuff.StateMachine;

/// <summary>A read during which a process of this replica has ended.</summary>
/// <param name="Request">The latest occurrence.</param>
/// <param name="Owner">The id of its member, or empty.</param>
/// <param name="Fingerprint">Identifies it among the reads of that member.</param>
/// <param name="Arguments">The start of its arguments, because a client can forge the fingerprint of another's read.</param>
/// <param name="Chances">How many more processes may end during it. With none left, it is banned.</param>
/// <param name="Until">When it is forgotten.</param>
internal sealed record SuspectRead(
    NamedRequest Request, string Owner, uint Fingerprint, string Arguments, int Chances, DateTimeOffset Until)
{
    public bool IsBanned => Chances <= 0;

    public bool Is(string owner, uint fingerprint) => Fingerprint == fingerprint && Owner == owner;
}

/// <summary>
/// The reads that this replica no longer runs, because they have hung or crashed it. Nothing here is replicated. One thread changes the
/// list, and any may read it.
/// </summary>
/// <remarks>
/// A stack overflow leaves the same mark as a kill, which can hit any read. So a read that did not hang gets another chance.
/// </remarks>
internal sealed class ReadBans(IEnumerable<SuspectRead> stored, TimeProvider time, Action<IReadOnlyList<SuspectRead>> save)
{
    public const string Reason = "it has hung or crashed the replicas, which reject it for a day, or until their program is corrected";

    public const int MaxPerMember = 32;

    // With this many bans of one query, its other arguments are banned too. Otherwise each new value would stop the service again.
    private const int MaxPerName = 3;

    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    // A filter may fail on only one change, so a page that succeeds clears nothing. Instead, the crashes must follow each other closely.
    private static readonly (int Chances, TimeSpan Lifetime) OfChangeFeed = (3, TimeSpan.FromMinutes(10));
    private static readonly (int Chances, TimeSpan Lifetime) OfOthers = (2, Lifetime);

    private volatile SuspectRead[] _reads = [.. stored];

    public IEnumerable<SuspectRead> Banned => Current.Where(read => read.IsBanned);

    private IEnumerable<SuspectRead> Current => _reads.Where(read => read.Until > time.GetUtcNow());

    /// <summary>Records the read during which the last process ended.</summary>
    public void Add(RequestMark mark)
    {
        var rule = mark.Request.Kind == CallKind.ChangeFeed ? OfChangeFeed : OfOthers;
        var earlier = Current.FirstOrDefault(read => read.Is(mark.Owner, mark.Fingerprint));
        var chances = mark.IsHung ? 0 : (earlier?.Chances ?? rule.Chances) - 1;
        var until = time.GetUtcNow() + (chances > 0 ? rule.Lifetime : Lifetime);
        var others = Current.Where(read => read != earlier).ToLookup(read => read.Owner == mark.Owner);
        var own = others[true].OrderBy(read => (read.IsBanned, read.Until)).TakeLast(MaxPerMember - 1);
        save(_reads = [.. others[false], .. own, new(mark.Request, mark.Owner, mark.Fingerprint, mark.Arguments, chances, until)]);
    }

    public bool Rejects(CallKind kind, string owner, RequestText text, uint fingerprint)
    {
        var ofName = 0;
        foreach (var read in _reads)
        {
            if (!read.IsBanned || read.Owner != owner || read.Request.Kind != kind || read.Until <= time.GetUtcNow())
                continue;
            if (!read.Request.HasName(text.Name))
                continue;
            if (read.Fingerprint == fingerprint && read.Arguments == RequestMark.Show(text.Arguments))
                return true;
            // A ban of the name would hit all clients without authorities, and all requests without names.
            if (owner.Length > 0 && !text.Name.IsEmpty && ++ofName == MaxPerName)
                return true;
        }

        return false;
    }

    /// <summary>Clears a read that has returned.</summary>
    public void Clear(string owner, uint fingerprint)
    {
        foreach (var read in _reads)
        {
            if (read.Is(owner, fingerprint) && !read.IsBanned && read.Request.Kind != CallKind.ChangeFeed)
                save(_reads = [.. _reads.Except([read])]);
        }
    }
}
