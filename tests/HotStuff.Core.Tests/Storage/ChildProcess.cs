using System.Buffers;
using System.Diagnostics;
using System.Globalization;
using HotStuff.Consensus;
using static HotStuff.Storage.Tests.Chains;

namespace HotStuff.Storage.Tests;

/// <summary>A second process with a store of its own: this assembly, started as a program.</summary>
internal sealed class ChildProcess : IDisposable
{
    private readonly Process _process;

    private ChildProcess(Process process) => _process = process;

    public static ChildProcess Start(string what, string directory, Durability durability)
    {
        var command = CommandOf(what, directory, durability);
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        return new ChildProcess(Process.Start(start)!);
    }

    /// <summary>The program and its arguments.</summary>
    public static string[] CommandOf(string what, string directory, Durability durability) =>
    [
        TestProcess.ExecutableOf(typeof(ChildProcess).Assembly.Location), what, directory, durability.ToString(),
    ];

    /// <summary>The next line of output; null once the process has exited and all output has been read.</summary>
    public Task<string?> ReadLineAsync() => _process.StandardOutput.ReadLineAsync();

    /// <summary>Waits for a number of lines, kills the process, and returns all of its output.</summary>
    public async Task<List<string>> KillAfterAsync(int lines)
    {
        var said = new List<string>();
        while (await ReadLineAsync() is { } line)
        {
            said.Add(line);
            if (said.Count == lines)
                Kill();
        }

        return said;
    }

    /// <summary>Kills the process (SIGKILL).</summary>
    public void Kill() => _process.Kill();

    /// <summary>Suspends the process (SIGSTOP).</summary>
    public void Stop() => SystemProgram.Run("kill", "-STOP", _process.Id.ToString(CultureInfo.InvariantCulture));

    public void Dispose()
    {
        if (!_process.HasExited)
            _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    /// <summary>Only chains with old formats write large blocks to the log instead of files.</summary>
    public static Formats FormatsOf(string work) => work is "vote without files" or "write unsigned" ? Formats.Unsigned : Formats.Default;

    public static int Run(string[] arguments)
    {
        var usesFiles = arguments[0] == "vote with files";
        var formats = FormatsOf(arguments[0]);
        using var store = RocksDbStore.Open(arguments[1], Chain, formats.Limits, Enum.Parse<Durability>(arguments[2]));
        Console.WriteLine("open");
        switch (arguments[0])
        {
            case "hold":
                Console.In.ReadLine();
                return 0;
            case "write" or "write unsigned":
                Write(store, formats);
                return 0;
            case "vote without files" or "vote with files":
                Vote(store, formats, new Random(int.Parse(arguments[3], CultureInfo.InvariantCulture)), prunes: usesFiles);
                return 0;
            case "forget":
                Forget(store);
                return 0;
            case "snapshots":
                TakeSnapshots(store);
                return 0;
            case "fetch":
                FetchSnapshots(store);
                return 0;
            default:
                return 1;
        }
    }

    // Prints the height of each block when it is persisted, and commits its parent.
    private static void Write(RocksDbStore store, Formats formats)
    {
        var block = GenesisBlock;
        while (true)
        {
            var parent = block;
            block = Child(parent, parent.View.Number + 1, size: 500, formats);
            store.Persist(RecordOf(block), block);
            if (parent != GenesisBlock)
                store.Commit([parent]);
            Console.WriteLine(block.Height.Number);
        }
    }

    // Prints the view of the stored vote, and of each vote that it persists. Uses standard error, which need not be read.
    private static void Vote(RocksDbStore store, Formats formats, Random random, bool prunes)
    {
        int[] sizes = [0, 0, 10, 500, 3_000, 30_000, 70_000, 300_000];
        var block = store.LoadRecord()?.LastVote is { } vote ? store.Find(vote.Statement.Block)! : GenesisBlock;
        Console.Error.WriteLine($"voted {block.View.Number}");
        for (var rest = random.Next(40); rest > 0; rest--)
        {
            var parent = block;
            block = Child(parent, parent.View.Number + 1, sizes[random.Next(sizes.Length)], formats);
            store.Persist(RecordOf(block), block);
            Console.Error.WriteLine($"voted {block.View.Number}");
            if (random.Next(3) > 0)
                store.Commit(Uncommitted(store, parent));
            if (prunes && random.Next(3) == 0)
                store.Prune(store.CommittedHeight);
        }
    }

    /// <summary>The blocks above the last committed one, up to and including this one.</summary>
    public static IReadOnlyList<Block> Uncommitted(RocksDbStore store, Block to)
    {
        var blocks = new List<Block>();
        for (var block = to; block.Height > store.CommittedHeight; block = store.Find(block.Parent)!)
            blocks.Insert(0, block);
        return blocks;
    }

    // Prints the oldest kept height before and after each change. Prunes in steps, and occasionally restarts from a checkpoint.
    private static void Forget(RocksDbStore store)
    {
        var tip = GenesisBlock;
        for (var round = 1; ; round++)
        {
            var blocks = After(tip, 600, size: 200);
            store.Commit(blocks[..500]);
            tip = round % 3 == 0 ? blocks[^1] : blocks[499];
            var oldest = round % 3 == 0 ? tip.Height : blocks[400].Height;
            Console.WriteLine($"begins {oldest.Number}");
            if (round % 3 == 0)
                store.Restart(tip);
            else
                store.Prune(oldest);
            Console.WriteLine($"done {oldest.Number}");
        }
    }

    // Prints each snapshot's height when it is written and when it is certified. Keeps two snapshots.
    private static void TakeSnapshots(RocksDbStore store)
    {
        for (var block = Child(GenesisBlock, 1); ; block = Child(block, block.View.Number + 1))
        {
            var snapshot = store.Snapshots.Write(SnapshotOf(block), new ReadOnlySequence<byte>(ContentsOf(block.Height.Number)));
            Console.WriteLine($"written {block.Height.Number}");
            store.Snapshots.Certify(CertificateOf(snapshot.Manifest));
            Console.WriteLine($"certified {block.Height.Number}");
            store.Snapshots.Prune(new Height(block.Height.Number - 1));
        }
    }

    // Prints each piece of a snapshot as it arrives, and each snapshot when it is complete.
    private static void FetchSnapshots(RocksDbStore store)
    {
        for (var block = Child(GenesisBlock, 1); ; block = Child(block, block.View.Number + 1))
        {
            var manifest = SnapshotOf(block);
            var contents = ContentsOf(block.Height.Number);
            using var partial = store.Snapshots.Fetch(manifest, CertificateOf(manifest));
            foreach (var chunk in partial.Missing.ToList())
            {
                var (start, length) = manifest.RangeOf(chunk);
                partial.Add(chunk, contents.AsSpan(start, length));
                Console.WriteLine($"piece {block.Height.Number} {chunk}");
            }

            partial.Complete();
            Console.WriteLine($"whole {block.Height.Number}");
        }
    }
}
