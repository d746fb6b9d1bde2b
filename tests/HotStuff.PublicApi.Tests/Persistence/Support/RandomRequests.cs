using System.Buffers;
using System.Security.Cryptography;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Persistence.Tests;

/// <summary>Valid and damaged requests for the event store, with few distinct names and numbers so that they meet.</summary>
internal sealed class RandomRequests(int seed)
{
    private readonly Random _random = new(seed);

    public static EventOperation[] Operations { get; } =
        [.. Enum.GetValues<EventOperation>().Where(one => one is <= EventOperation.Discard and not EventOperation.Spaces)];

    /// <summary>Hashes all results and states that the requests give before typed format 3.</summary>
    public string Digest()
    {
        var output = new ArrayBufferWriter<byte>();
        for (var run = 0; run < 40; run++)
        {
            var store = new EventStore();
            for (var step = 1; step < 1000; step++)
            {
                var (_, bytes) = Next();
                store.Apply(new CommandContext { Height = new Height(step * 5000) }, bytes, output);
                store.Query(bytes, output);
            }

            store.Snapshot(output);
        }

        return Convert.ToHexString(SHA256.HashData(output.WrittenSpan));
    }

    public (EventOperation Operation, byte[] Bytes) Next()
    {
        var operation = Pick(Operations);
        var bytes = Fill(new WireWriter().Number((long)operation).Text("s").Text(Text()), operation switch
        {
            EventOperation.End or EventOperation.Snapshots or EventOperation.Download or EventOperation.Delete => "n",
            EventOperation.Page or EventOperation.Rewind or EventOperation.Growth => "nnn",
            EventOperation.Upload or EventOperation.DeleteSnapshot => "nt",
            EventOperation.Append => "tntne",
            EventOperation.SaveSnapshot => "nntnt",
            EventOperation.ReplaceSnapshot => "nntntn",
            EventOperation.Acquire => "tnn",
            EventOperation.Lease or EventOperation.Discard => "",
            _ => "t",
        }).Span.ToArray();
        if (_random.Next(4) == 0)
            _random.NextBytes(bytes.AsSpan(_random.Next(bytes.Length)));
        return (operation, _random.Next(7) == 0 ? bytes[.._random.Next(bytes.Length)] : bytes);
    }

    private T Pick<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private string Text() => Pick("", "a", "a", "a", "b", new string('c', 512));

    private WireWriter Fill(WireWriter writer, string fields) => fields.Aggregate(writer, (to, kind) => kind switch
    {
        'n' => to.Number(Pick(0, 0, 0, 0, 1, 1, 2, 3, long.MaxValue - 1, long.MaxValue)),
        't' => to.Text(Text()),
        _ => to.Bytes(Fill(new(), "n").Tags([Text(), Text()]).Bytes(new byte[Pick(0, 200, 200)]).Span),
    });
}
