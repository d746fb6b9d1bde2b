using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using HotStuff.Consensus;
using static System.FormattableString;

namespace HotStuff.Typed.Tests.Recorded;

/// <summary>Runs seeded <see cref="ValueRequests"/> on a <see cref="Vault"/>, and hashes all that a replica or a client can observe.</summary>
internal sealed class RecordedValueRun
{
    private const int Blocks = 300;
    private const long Day = 86_400_000;
    private const ClientRights All = ClientRights.Read | ClientRights.Write;

    private static readonly string[] Names = ["alpha", "beta", "gamma", "delta"];

    private readonly Vault _vault = new();
    private readonly ArrayBufferWriter<byte> _seen = new();
    private readonly List<(byte[] Command, ClientGrant? Grant)> _sent = [];
    private readonly int _seed;
    private readonly Random _random;
    private readonly ValueRequests _requests;
    private readonly (string Name, string Id)[] _members;
    private long _time = Machines.Start;

    public RecordedValueRun(int seed)
    {
        (_seed, _random) = (seed, new Random(seed));
        _members = [.. Names.Take(3 + (seed % 2)).Select((name, index) => (name, UnboundGrant(index, "host").Owner))];
        _requests = new ValueRequests(_random, _members);
        _vault.Failures.Listener = (name, _) => Note(name);
        Views.RanOwnCommand = own => _seen.Write([.. own.Command, .. own.Result]);
    }

    private IStateMachine Machine => _vault;

    private MachineViews Views => MachineViews.Of(_vault);

    /// <summary>Begins in the first of formats such as "45". Returns the digests of the observations and of the last state.</summary>
    public string Through(string formats)
    {
        var (version, observed) = (1, default(Digest));
        for (var height = 1; height <= Blocks; height++)
        {
            version = Math.Min(_vault.LatestVersion, version + (_random.Next(90) == 0 ? 1 : 0));
            _time += _random.Next(150) switch { 0 => 30 * Day, 1 => 29 * Day, 2 or 3 => Day, 4 or 5 => Day / 2, < 9 => 70_000, _ => _random.Next(1500) };
            var block = BlockAt(height, formats[Math.Min(formats.Length - 1, height / 30)] - '0', version);
            Query(block);
            var commands = _random.Next(12) == 0 ? 16 : 4;
            for (var position = 0; position < commands; position++)
                Execute(block with { Position = position, Client = new ClientId((ulong)_random.Next(1, 3)) });
            Note(Invariant($"{Hex(observed)} {((IStoredMachine)_vault).TakeWritesChecksum()} {(height % 8 == 0 ? Hex(Machine.Digest()) : "")}"));
            observed = Digest.Of(_seen.WrittenSpan);
            _seen.ResetWrittenCount();
        }

        return $"{Hex(observed)} {Hex(Machine.Digest())}";
    }

    private static string Hex(Digest digest) => Convert.ToHexStringLower(digest.ToArray())[..16];

    private static ClientGrant UnboundGrant(int member, string name) => Machines.Grant(name, All, "", (byte)(member + 1));

    private CommandContext BlockAt(int height, int format, int version)
    {
        // A fourth member leaves for a while. Its values and its requests remain.
        var members = _members[..(height is > 180 and < 240 ? 3 : _members.Length)];
        var listed = members.Aggregate(OwnerList.Empty, (list, one) => list.With(new ListedOwner(one.Id, one.Name, [one.Id], [])));
        return new()
        {
            Block = new BlockId(Digest.Of([(byte)(height >> 8), (byte)height])),
            Height = new Height(height),
            Time = DateTimeOffset.FromUnixTimeMilliseconds(_time),
            Version = version,
            EpochOwners = new(new ClientAuthorities([.. members.Select(one => one.Id)]), listed),
            TypedFormat = format,
            BeginsVersionsInSteps = _seed % 5 != 0,
            StorageQuota = (_seed % 3) switch { 0 => null, 1 => 1_000_000, _ => 6000 },
            ResponseQuota = _seed % 8 == 7 ? 9000 : null,
        };
    }

    private ClientGrant? GrantOf(int member, in CommandContext block) => _random.Next(60) switch
    {
        0 => null,
        1 => UnboundGrant(member, "guest").BoundTo(block.EpochOwners!),
        _ => UnboundGrant(member, "host").BoundTo(block.EpochOwners!),
    };

    private void Execute(CommandContext context)
    {
        var (command, grant, learn) = NextRequest(context);
        _sent.Add((command, grant));
        var response = new ArrayBufferWriter<byte>();
        Machine.Apply(context with { Grant = grant }, command, response);
        _seen.Write(response.WrittenSpan);
        if (response.WrittenSpan is [(byte)AnswerKind.Answer, .. var json])
            learn?.Invoke(JsonNode.Parse(json)!);
        Note(Invariant($"{Views.WasRepeated} {Views.ChangeMade} {_vault.Due.NextTimer} {_vault.Due.HasBegun(context.Version)}"));
    }

    private (byte[] Command, ClientGrant? Grant, Action<JsonNode>? Learn) NextRequest(in CommandContext context)
    {
        var draw = _random.Next(30);
        if (draw == 0 || _sent.Count == 0)
            return (Envelope.Tick, null, null);
        var (earlier, grant) = _sent[^Math.Min(_sent.Count, _random.Next(1, 30))];
        if (draw == 1)
            return (earlier, grant, null);
        if (draw == 2 && Envelope.Read(earlier) is { IsCommand: true } repeated)
            return (CommandOf(repeated.Body), grant, null);
        var call = draw < 7 ? _requests.NewQuery() : _requests.NewCommand(_time);
        return (draw < 7 ? QueryOf(call) : CommandOf(Machines.Call(call.Name, call.Json)), GrantOf(call.Member, context), call.Learn);
    }

    private static byte[] QueryOf(ValueRequests.Call call) => [(byte)RequestKind.Query, .. Machines.Call(call.Name, call.Json)];

    private byte[] CommandOf(ReadOnlySpan<byte> call) => Envelope.Command(
        _random.Next(4) == 0 ? RequestKind.NamedCommand : RequestKind.Command,
        [.. new byte[14], (byte)(_sent.Count >> 8), (byte)_sent.Count],
        _time + 30_000,
        call);

    private void Query(CommandContext next)
    {
        var call = _requests.NewQuery();
        var (query, grant, feed) = (QueryOf(call), GrantOf(call.Member, next), (IChangeFeed)_vault);
        var recent = new Height(Math.Max(0, next.Height.Number - 2));
        var context = new QueryContext { Grant = grant, EpochOwners = next.EpochOwners, SeparatesAuthorities = true };
        if (grant is not null)
            Note($"{Machine.WhyDenied(grant, query, isQuery: true)}");
        Machine.Query(context, query, _seen);
        Machine.Query(context, new PageRequest(PageRequest.None, recent.Number, Blocks).Write(), _seen);
        Note($"{((ITimedMachine)_vault).TryRead(next with { Grant = grant }, query, _seen)}");
        Note(Invariant($"{feed.LastChanged.Number} {feed.WriteNextPage(PageRequest.Topic, recent, grant, _seen)?.Number}"));
    }

    private void Note(string text) => _seen.Write(Encoding.UTF8.GetBytes(text));
}
