using System.Buffers;
using System.Text;
using HotStuff.Consensus;

namespace HotStuff.Typed.Tests;

/// <summary>Runs bytes on a state machine, as a replica does.</summary>
internal static class Machines
{
    public const long Start = 1_800_000_000_000;

    public static byte[] Call(string name, string json) => [(byte)name.Length, .. Encoding.UTF8.GetBytes(name + json)];

    public static byte[] Command(int request, string name, string json, long deadline = Start + 30_000, bool isNamed = false) =>
        Envelope.Command(
            isNamed ? RequestKind.NamedCommand : RequestKind.Command, [.. new byte[12], .. BitConverter.GetBytes(request)], deadline, Call(name, json));

    public static byte[] Run(
        this IStateMachine machine, byte[] command, long time = Start, long height = 1, ClientGrant? grant = null, int format = Latest.Format,
        int session = 1)
    {
        var result = new ArrayBufferWriter<byte>();
        var context = new CommandContext
        {
            Block = new BlockId(Digest.Of(Encoding.ASCII.GetBytes($"{height}"))),
            Height = new Height(height),
            Time = DateTimeOffset.FromUnixTimeMilliseconds(time),
            Grant = grant,
            Client = new ClientId((ulong)session),
            TypedFormat = format,
        };
        machine.Apply(context, command, result);
        return result.WrittenSpan.ToArray();
    }

    public static AnswerKind KindOf(this IStateMachine machine, byte[] command, long time = Start) => (AnswerKind)machine.Run(command, time)[0];

    public static byte[] SnapshotOf(this IStateMachine machine)
    {
        var snapshot = new ArrayBufferWriter<byte>();
        machine.Snapshot(snapshot);
        return snapshot.WrittenSpan.ToArray();
    }

    public static List<KeyValuePair<byte[], byte[]>> EntriesOf(this IStateMachine machine) =>
    [
        .. KeyValueFormat.Instance.ReadEntries(new MemoryStream(machine.SnapshotOf()), isWhole: true)
            .Select(entry => KeyValuePair.Create(entry.Key.ToArray(), entry.Value.ToArray())),
    ];

    /// <summary>The kind of each internal entry, as a letter.</summary>
    public static string OwnEntriesOf(this IStateMachine machine) =>
        string.Concat(machine.EntriesOf().Where(entry => entry.Key[0] == 0).Select(entry => (char)entry.Key[1]));

    /// <summary>The change feed, without the rows that are stored in parts.</summary>
    public static List<Change> ChangesOf(this IStateMachine machine)
    {
        List<Change> changes = [];
        while (true)
        {
            var page = new ArrayBufferWriter<byte>();
            machine.Query(new PageRequest(changes is [.., var last] ? last.Number : 0, 0, long.MaxValue).Write(), page);
            Assert.Equal(AnswerKind.Answer, (AnswerKind)page.WrittenSpan[0]);
            if (Journal.TryReadPage(page.WrittenSpan[1..])!.Value.Changes is not [_, ..] more)
                return changes;
            changes.AddRange(more);
        }
    }

    public static ClientGrant Grant(string name, ClientRights rights = ClientRights.Write, string scope = "", byte authority = 0) =>
        ClientGrant.Create(
            default, Enumerable.Repeat(authority, 32).ToArray(), Enumerable.Repeat(authority, 32).ToArray(), name, rights, scope,
            DateTimeOffset.UnixEpoch.AddYears(99), _ => new Signature(new byte[64]));

    /// <summary>Subscribes after a number, without the command that finding its position would take.</summary>
    public static IAsyncEnumerable<Change> ChangesAsync(this TypedClient client, long after) =>
        client.ChangesAfterAsync(new ChangePosition(after, history: 0));

    public static async Task<RefusalKind> RefusalAsync(this Task call) => (await Assert.ThrowsAsync<RefusedException>(() => call)).Kind;
}

public sealed record Do : ICommand<string>;

public sealed record Ask : IQuery<string>;

/// <summary>Runs a test's function on a table, inside a command or a query.</summary>
public sealed class OneTable<TKey, TRow>(Func<Table<TKey, TRow>, object?> work) : TypedStateMachine
    where TKey : notnull
{
    private readonly Table<TKey, TRow> _before = new("rows!");
    private readonly Table<TKey, TRow> _rows = new("rows");
    private readonly Table<TKey, TRow> _after = new("row");

    public string Apply(Do command) => $"{work(_rows)}{string.Concat(_before.Keys.Concat(_after.Keys))}";

    public string Query(Ask query) => $"{work(_rows)}";

    public TypedClient Connect() => new(new InMemoryClient(this));
}
