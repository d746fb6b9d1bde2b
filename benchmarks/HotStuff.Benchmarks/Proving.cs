using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using HotStuff.Consensus;
using HotStuff.StateMachine;

namespace HotStuff.Benchmarks;

/// <summary>
/// Measures a replica's cost of proving values. <c>prove ENTRIES BYTES</c> writes a snapshot with ENTRIES values of BYTES bytes, builds
/// its Merkle tree, and proves some keys.
/// </summary>
internal static class Proving
{
    private const int Proofs = 1000;
    private const int EntriesPerRun = 4096;

    public static int Run(string[] arguments)
    {
        var (count, bytes) = (int.Parse(arguments[0], CultureInfo.InvariantCulture), int.Parse(arguments[1], CultureInfo.InvariantCulture));
        var path = Path.GetTempFileName();
        try
        {
            Write(path, count, bytes);
            var (before, processor) = (GC.GetTotalMemory(forceFullCollection: true), Environment.CpuUsage.TotalTime);
            var tree = Build(path);
            processor = Environment.CpuUsage.TotalTime - processor;
            var megabytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6;

            var started = Stopwatch.GetTimestamp();
            for (var i = 0; i < Proofs; i++)
                tree.Prove(KeyOf((int)(i * 7919L % count)), start => Open(path, start));
            var each = Stopwatch.GetElapsedTime(started).TotalMilliseconds / Proofs;
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{count} entries: {processor.TotalSeconds:0.0} s of CPU time, {megabytes:0.0} MB in memory; then {each:0.00} ms for each proof"));
            return 0;
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static EntryTree Build(string path)
    {
        using var builder = new EntryTreeBuilder(new KeyValueStore(), Open(path, 0), 0);
        EntryTree? tree;
        do
            tree = builder.Read(EntriesPerRun);
        while (tree is null);
        return tree;
    }

    /// <summary>As the key-value store writes it, without the store.</summary>
    private static void Write(string path, int count, int bytes)
    {
        using var snapshot = new BufferedStream(File.Create(path), 1024 * 1024);
        Span<byte> head = stackalloc byte[1 + 4];
        head[0] = 1;
        BinaryPrimitives.WriteInt32BigEndian(head[1..], count);
        snapshot.Write(head);
        var value = new byte[bytes];
        for (var i = 0; i < count; i++)
        {
            Random.Shared.NextBytes(value);
            WriteField(snapshot, KeyOf(i));
            WriteField(snapshot, value);
        }
    }

    private static void WriteField(Stream snapshot, byte[] field)
    {
        Span<byte> length = stackalloc byte[Varint.MaxSize];
        snapshot.Write(length[..Varint.Write(length, field.Length)]);
        snapshot.Write(field);
    }

    private static byte[] KeyOf(int entry)
    {
        var key = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(key, entry);
        return key;
    }

    private static FileStream Open(string path, long start)
    {
        var snapshot = File.OpenRead(path);
        snapshot.Position = start;
        return snapshot;
    }
}
