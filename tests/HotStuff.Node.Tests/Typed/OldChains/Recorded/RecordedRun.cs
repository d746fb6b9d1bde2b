using System.Buffers;
using System.Text;
using HotStuff.Consensus;
using static System.FormattableString;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>Runs seeded random requests on a <see cref="Depot"/>, and hashes all that a replica or a client can observe.</summary>
internal sealed class RecordedRun
{
    private const int Blocks = 240;
    private const long Hour = 3_600_000;

    private readonly Depot _depot = new();
    private readonly ArrayBufferWriter<byte> _seen = new();
    private readonly List<(byte[] Command, ClientGrant? Grant)> _sent = [];
    private readonly int _seed;
    private readonly Random _random;
    private readonly EpochOwners? _owners;
    private readonly ClientGrant?[] _grants = [null];
    private long _time = Machines.Start;

    public RecordedRun(int seed)
    {
        (_seed, _random) = (seed, new Random(seed));
        _depot.Failures.Listener = (name, _) => Note(name);
        Views.RanOwnCommand = own => _seen.Write([.. own.Command, .. own.Result]);
        if (seed % 3 == 0)
            return;
        const ClientRights All = ClientRights.Read | ClientRights.Write;
        ClientGrant[] grants = [Machines.Grant("ann", All, "", 1), Machines.Grant("ann", All, "s", 2), Machines.Grant("guest", All, "s", 1)];
        var (alpha, nameless) = (grants[0].Owner, grants[1].Owner);
        _owners = new(new ClientAuthorities([alpha, nameless]), OwnerList.Empty.With(new ListedOwner(alpha, "alpha", [alpha], [])));
        _grants = [.. grants.Select(grant => grant.BoundTo(_owners))];
    }

    private IStateMachine Machine => _depot;

    private MachineViews Views => MachineViews.Of(_depot);

    /// <summary>Passes through formats such as "134". Returns the digests of the observations and of the last state.</summary>
    public string Through(string formats)
    {
        var (version, observed) = (_seed % 7 == 0 ? 3 : 1, default(Digest));
        for (var height = 1; height <= Blocks; height++)
        {
            var format = formats[(height - 1) * formats.Length / Blocks] - '0';
            version = Math.Min(_depot.LatestVersion, version + (_random.Next(60) == 0 ? 1 : 0));
            _time += _random.Next(100) switch { 0 => 25 * Hour, 1 => 12 * Hour, 2 or 3 => 70_000, _ => _random.Next(1500) };
            var block = BlockAt(height, format, version);
            Query(block);
            for (var position = 0; position < 3; position++)
                Execute(block with { Position = position, Client = new ClientId((ulong)_random.Next(1, 3)) });
            Note($"{Hex(observed)} {((IStoredMachine)_depot).TakeWritesChecksum()} {(height % 8 == 0 ? Hex(Machine.Digest()) : "")}");
            observed = Digest.Of(_seen.WrittenSpan);
            _seen.ResetWrittenCount();
        }

        return $"{Hex(observed)} {Hex(Machine.Digest())}";
    }

    private static string Hex(Digest digest) => Convert.ToHexStringLower(digest.ToArray())[..16];

    private CommandContext BlockAt(int height, int format, int version) => new()
    {
        Block = new BlockId(Digest.Of([(byte)height])),
        Height = new Height(height),
        Time = DateTimeOffset.FromUnixTimeMilliseconds(_time),
        Version = version,
        EpochOwners = _owners,
        TypedFormat = format,
        BeginsVersionsInSteps = format >= 3,
        StorageQuota = format >= 3 && _seed % 4 == 1 ? 5000 : null,
        ResponseQuota = format >= 3 && _seed % 4 == 2 ? 9000 : null,
    };

    private void Execute(CommandContext context)
    {
        var (command, grant) = _sent.Count > 0 && _random.Next(4) == 0 ? Retry() : (NewRequest(), Pick(_grants));
        _sent.Add((command, grant));
        Machine.Apply(context with { Grant = grant }, command, _seen);
        Note(Invariant($"{Views.WasRepeated} {Views.ChangeMade} {_depot.Due.NextTimer} {_depot.Due.HasBegun(context.Version)}"));
    }

    private void Query(CommandContext next)
    {
        var (grant, feed) = (Pick(_grants), (IChangeFeed)_depot);
        var recent = new Height(Math.Max(0, next.Height.Number - 4));
        var query = Pick(NewQuery(), NewQuery(), new PageRequest(PageRequest.None, recent.Number, Blocks).Write(), OwnersQuery.Request);
        if (grant is not null)
            Note($"{Machine.WhyDenied(grant, query, isQuery: true)} {feed.FiltersFor(grant)}");
        Machine.Query(new QueryContext { Grant = grant, EpochOwners = _owners, SeparatesAuthorities = next.TypedFormat > 1 }, query, _seen);
        Note($"{((ITimedMachine)_depot).TryRead(next with { Grant = grant }, query, _seen)}");
        Note($"{feed.LastChanged.Number} {feed.WriteNextPage(PageRequest.Topic, recent, grant, _seen)?.Number}");
    }

    private (byte[] Command, ClientGrant? Grant) Retry()
    {
        var (command, grant) = _sent[^Math.Min(_sent.Count, _random.Next(1, Pick(10, 200)))];
        if (Envelope.Read(command) is not { IsCommand: true } first)
            return (command, grant);
        var unescaped = Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(first.Body).Replace(@"\u00E9", "é", StringComparison.Ordinal));
        var call = Pick(first.Body.ToArray(), first.Body.ToArray(), unescaped, NewCall());
        return (Envelope.Command(first.Kind, first.Id, Pick(first.Deadline, first.Deadline, _time), call), Pick(grant, grant, Pick(_grants)));
    }

    private byte[] NewRequest()
    {
        var deadline = _time + (_random.Next(8) > 0 ? 30_000 : Pick(-1, -61_000, 23 * Hour, 25 * Hour));
        byte[] number = [(byte)(_sent.Count >> 8), (byte)_sent.Count];
        return _random.Next(12) switch
        {
            0 => Pick(Envelope.Tick, [9], OwnersQuery.Request),
            1 or 2 => NewQuery(),
            3 or 4 or 5 => Envelope.Command(RequestKind.Command, [0xff, (byte)_random.Next(3), .. new byte[12], .. number], deadline, NewCall()),
            _ => Envelope.Command(Pick(RequestKind.Command, RequestKind.NamedCommand), [.. new byte[14], .. number], deadline, NewCall()),
        };
    }

    private byte[] NewCall()
    {
        var name = $"\"name\":\"n{Pick("é", @"\u00E9")}{_random.Next(20)}\"";
        return _random.Next(12) switch
        {
            < 5 => Machines.Call(nameof(Store), $"{{{name},\"shelf\":{_random.Next(8)}{Pick("", $",\"code\":\"c{_random.Next(9)}\"")}}}"),
            5 or 6 => Machines.Call(nameof(Plan), $"{{{name},\"milliseconds\":{_random.Next(20_000)}}}"),
            7 => Machines.Call(nameof(Misuse), $"{{\"how\":{_random.Next(8)}}}"),
            _ => Machines.Call(Pick(nameof(Discard), nameof(Unplan), nameof(Expire), nameof(Relabel), nameof(Store), "Unknown"), $"{{{name}}}"),
        };
    }

    private byte[] NewQuery() =>
    [
        (byte)RequestKind.Query,
        .. Pick(
            Machines.Call(nameof(OnShelf), $"{{\"shelf\":{_random.Next(8)},\"size\":{_random.Next(4)}}}"),
            Machines.Call(nameof(WithCode), Pick("{}", "{\"code\":\"c1\"}", "{\"code\":1}")),
            Machines.Call(nameof(Padding), $"{{\"length\":{(_random.Next(400) == 0 ? 1 << 24 : 1)}}}")),
    ];

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private void Note(string text) => _seen.Write(Encoding.UTF8.GetBytes(text));
}
