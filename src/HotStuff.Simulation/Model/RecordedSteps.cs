using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Simulation.Model;

/// <summary>Reads one replica's recorded steps.</summary>
internal sealed class RecordedSteps : IDisposable
{
    private readonly StreamReader _reader;
    private long _line;

    /// <exception cref="InvalidDataException">The file does not begin with the start of a replica.</exception>
    public RecordedSteps(string path)
    {
        Path = path;
        _reader = new StreamReader(new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete));
        Next();
        if (Step is not SafetyStep.Started started)
            throw new InvalidDataException($"{path} has no steps of a replica (hotstuff node --record)");
        Replica = started.Replica;
    }

    public string Path { get; }

    public ReplicaId Replica { get; }

    /// <summary>The current step; null at the end.</summary>
    public SafetyStep? Step { get; private set; }

    public string Place => $"{Path}:{_line}";

    /// <exception cref="InvalidDataException">A line is malformed, other than the last before a crash.</exception>
    public void Next()
    {
        Step = null;
        long? broken = null;
        while (Step is null && _reader.ReadLine() is { } line)
        {
            _line++;
            if (line.Length == 0)
                continue;
            Step = SafetyStepText.TryDecode(line);
            if (Step is null ? broken is not null : broken is not null && Step is not SafetyStep.Started)
                throw new InvalidDataException($"{Path}:{broken} is no step");
            broken ??= Step is null ? _line : null;
        }
    }

    public void Dispose() => _reader.Dispose();
}
