using HotStuff.Simulation.Model;
using HotStuff.Storage;

namespace HotStuff.Simulation;

/// <summary>The result of replaying recorded steps through the model of docs/internals/proofs.md.</summary>
/// <param name="Replicas">Replicas with a recording.</param>
/// <param name="Steps">Accepted steps.</param>
/// <param name="Refusal">The first rejected step and the reason, or null.</param>
internal sealed record RecordedRun(int Replicas, long Steps, string? Refusal)
{
    /// <summary>
    /// Replays one <c>hotstuff node --record</c> file per replica. Files have no timestamps, so each step waits for its dependencies. Up to
    /// f replicas may lack a file; they count as Byzantine.
    /// </summary>
    /// <exception cref="InvalidDataException">A file is malformed, or too many are missing.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static RecordedRun Replay(IReadOnlyList<string> files)
    {
        var replicas = new List<RecordedSteps>();
        try
        {
            foreach (var file in files)
                replicas.Add(new RecordedSteps(file));
            if (replicas.GroupBy(replica => replica.Replica).FirstOrDefault(same => same.Count() > 1) is { } twice)
                throw new InvalidDataException($"{string.Join(" and ", twice.Select(replica => replica.Path))} are both of {twice.Key}");
            return new Run(replicas).ToEnd();
        }
        finally
        {
            replicas.ForEach(replica => replica.Dispose());
        }
    }

    private sealed class Run(List<RecordedSteps> replicas)
    {
        private readonly Dictionary<Epoch, ModelEpoch> _epochs = [];
        private long _steps;

        public RecordedRun ToEnd()
        {
            while (replicas.Exists(replica => replica.Step is not null))
            {
                var refusals = new List<(View View, string Reason)>();
                // If no replica can make a step, report the rejection in the earliest view. The other replicas are probably waiting for
                // that step.
                if (!replicas.Aggregate(false, (moved, replica) => ReplaySteps(replica, refusals) || moved))
                    return new RecordedRun(replicas.Count, _steps, refusals.MinBy(refusal => refusal.View).Reason);
            }

            return new RecordedRun(replicas.Count, _steps, null);
        }

        /// <summary>Replays steps until one is rejected. Returns whether it made progress.</summary>
        private bool ReplaySteps(RecordedSteps replica, List<(View View, string Reason)> refusals)
        {
            var moved = false;
            for (; replica.Step is { } step; replica.Next())
            {
                if (ModelOf(step).Take(replica.Replica, step) is { } refusal)
                {
                    refusals.Add((ViewOf(step), $"{replica.Place}: {replica.Replica}: {refusal}"));
                    return moved;
                }

                _steps++;
                moved = true;
            }

            return moved;
        }

        private static View ViewOf(SafetyStep step) => step switch
        {
            SafetyStep.Voted { Vote.View: var view } => view,
            SafetyStep.Complained { View: var view } => view,
            SafetyStep.Wrote { Record: { LastVote.View: var view, HighestComplaint: var complained } } when view > complained => view,
            SafetyStep.Wrote { Record.HighestComplaint: var view } => view,
            _ => new View(long.MaxValue),
        };

        private ModelEpoch ModelOf(SafetyStep step)
        {
            if (_epochs.TryGetValue(step.Epoch, out var model))
                return model;
            if (step is not SafetyStep.Started started)
                throw new InvalidDataException($"nobody started in epoch {step.Epoch.Number}");
            if (!ModelEpoch.Has(started.Protocol))
                throw new InvalidDataException($"the proofs do not cover {started.Protocol}");
            var missing = started.Members.Where(validator => !replicas.Exists(replica => replica.Replica == validator)).ToHashSet();
            var max = (started.Members.Length - 1) / 3;
            if (missing.Count > max)
            {
                throw new InvalidDataException(
                    $"no steps of {string.Join(", ", missing)}; of {started.Members.Length} replicas {max} may be missing");
            }

            model = new ModelEpoch(started.Protocol, started.Members, missing);
            _epochs.Add(step.Epoch, model);
            return model;
        }
    }
}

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
                throw new InvalidDataException($"{Path}:{broken} is not a valid step");
            broken ??= Step is null ? _line : null;
        }
    }

    public void Dispose() => _reader.Dispose();
}
