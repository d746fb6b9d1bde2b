using HotStuff.Crypto;
using HotStuff.Offline;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>
/// Turns a command's inputs and its output into ordinary files, which can seek, and which a service's program can open.
/// Pipes are spooled in a <see cref="ScratchDirectory"/>, so the reader of an output gets nothing unless the work has succeeded.
/// </summary>
internal sealed class CommandFiles(CancellationToken cancellation) : IDisposable
{
    private const int BufferBytes = 1024 * 1024;

    // What the user calls each spool.
    private readonly Dictionary<string, string> _names = new(StringComparer.Ordinal);
    private ScratchDirectory? _scratch;
    private string? _output;
    private Pipe? _outputPipe;

    public WorkProgress Progress { get; } = new(Terminal.Progress, TimeProvider.System, cancellation);

    /// <summary>Checks a genesis file, and returns a path at which it can be read again.</summary>
    public string GenesisFile(string path)
    {
        var genesis = Genesis.Load(path);
        if (!ConfigurationFile.IsPipe(path) && Pipe.DescriptorOf(path, FileAccess.Read) is null)
            return Path.GetFullPath(path);
        var spool = NewSpool(path);
        genesis.Save(spool);
        return spool;
    }

    /// <summary>Returns the path at which a backup can be read. The path of an ordinary file stays as it is.</summary>
    public Task<string> BackupAsync(string path) => SpoolAsync(path, "a backup", (position, bytes) =>
        position > 0 || MayBeginBackup(bytes.Span) ? null : "is not a HotStuff backup file: decrypt it, and undo any compression but gzip");

    public async Task<NextEpoch> EpochAsync(string path) => NextEpoch.Load(await SpoolAsync(
        path, "an epoch", (position, _) => position > NextEpoch.MaxFileBytes ? "is too long for an epoch's file" : null));

    /// <summary>Like <see cref="BackupAsync"/>, but also decompresses it, because plans read only uncompressed backups.</summary>
    public async Task<string> PlainBackupAsync(string path, Genesis genesis)
    {
        path = await BackupAsync(path);
        await using var source = File.OpenRead(path);
        if (!CompressedBackup.Is(source))
            return path;
        var spool = NewSpool(Named(path));
        using var file = new NewFile(spool);
        await using var content = new CompressedBackup(source, path, file);
        foreach (var _ in new Backup(content, path, genesis.Trusting([]), Progress).ReadState())
            Progress.Bytes("decompressed", source.Position, source.Length);
        file.Complete();
        return spool;
    }

    /// <summary>Returns the path for a <see cref="NewFile"/>. Call <see cref="DeliverAsync"/> once that is complete.</summary>
    public async Task<string> OutputAsync(string path, bool isBinary)
    {
        var name = path == "-" ? "standard output" : path;
        // Open a FIFO now, so that its reader ends if the work fails.
        _outputPipe = await WaitAsync(name, "write", () => Pipe.Open(path, FileAccess.Write));
        if (isBinary && _outputPipe is { IsTerminal: true })
            throw ProblemException.Usage($"{name} is a terminal, and a backup is binary; allowed: a file or a pipe");
        path = _outputPipe is null ? path : NewSpool(name);
        _output = Path.GetFullPath(path);
        return path;
    }

    /// <summary>Copies the output to its pipe, if it has one.</summary>
    public async Task DeliverAsync()
    {
        if (_outputPipe is not { } pipe)
            return;
        await using var spool = File.OpenRead(_output!);
        var buffer = new byte[BufferBytes];
        while (await spool.ReadAsync(buffer, cancellation) is > 0 and var count)
        {
            await WaitAsync(_names[_output!], "write", () =>
            {
                pipe.Write(buffer.AsSpan(0, count));
                return count;
            });
            Progress.Bytes("sent", spool.Position, spool.Length);
        }
    }

    /// <summary>Prints a report, on standard error if it could mix with the data.</summary>
    public void Report(string text) => (_outputPipe is null ? Console.Out : Console.Error).WriteLine(Named(text));

    /// <summary>Replaces the paths of spools with the names that the user gave.</summary>
    public string Named(string text) =>
        _names.Aggregate(text, (named, spool) => named.Replace(spool.Key, spool.Value, StringComparison.Ordinal));

    public void Dispose()
    {
        _outputPipe?.Dispose();
        // A service's program is killed when the command is interrupted.
        if (_output is not null)
            NewFile.RemoveAbandoned(_output);
        _scratch?.Dispose();
    }

    private static bool MayBeginBackup(ReadOnlySpan<byte> start) =>
        MayBegin(start, "hotstuff/"u8) || MayBegin(start, CompressedBackup.Magic);

    private static bool MayBegin(ReadOnlySpan<byte> start, ReadOnlySpan<byte> magic) => start.StartsWith(magic) || magic.StartsWith(start);

    /// <summary>Copies a pipe into a file. Other data could fill the disk before anything looks at it, so each piece is checked.</summary>
    private async Task<string> SpoolAsync(string path, string kind, Func<long, ReadOnlyMemory<byte>, string?> whyNot)
    {
        var name = path == "-" ? "standard input" : path;
        if (_names.ContainsValue(name))
            throw ProblemException.Usage($"{name} is named twice, but a pipe can be read only once");
        using var pipe = await WaitAsync(name, "read the file", () => Pipe.Open(path, FileAccess.Read));
        if (pipe is null)
            return path;
        if (pipe.IsTerminal)
            throw ProblemException.Usage($"{name} is a terminal; allowed: a file or a pipe with {kind}");
        var spool = NewSpool(name);
        using var file = new NewFile(spool);
        var buffer = new byte[BufferBytes];
        while (await WaitAsync(name, "read", () => pipe.Read(buffer)) is > 0 and var count)
        {
            if (whyNot(file.Stream.Position, buffer.AsMemory(0, count)) is { } problem)
                throw new ProblemException($"{name} {problem}");
            file.Stream.Write(buffer.AsSpan(0, count));
            file.FlushIfDue();
            Progress.Bytes("received", file.Stream.Position);
        }

        if (file.Stream.Position == 0)
            throw new ProblemException($"{name} is empty: check the command that writes to the pipe");
        file.Complete();
        return spool;
    }

    private string NewSpool(string name)
    {
        var path = (_scratch ??= ScratchDirectory.Create()).PathOf($"{_names.Count}.spool");
        _names.Add(path, name);
        return path;
    }

    /// <summary>A call on a pipe cannot be cancelled, so an interruption abandons it. It must not touch any other file.</summary>
    private async Task<T> WaitAsync<T>(string name, string action, Func<T> call)
    {
        try
        {
            return await Task.Run(call, cancellation).WaitAsync(cancellation);
        }
        catch (Exception problem) when (FileErrors.Is(problem))
        {
            throw FileErrors.Of(name, action, problem);
        }
    }
}
