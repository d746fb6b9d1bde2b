using System.CommandLine;
using HotStuff.Consensus;
using HotStuff.Simulation;

namespace HotStuff.Laboratory;

/// <summary><c>hotstuff replay</c>: checks recorded steps against the proven model.</summary>
internal sealed class ReplayCommand : HostCommand
{
    private readonly Argument<string[]> _files = new("FILE")
    {
        Description = "The files written by hotstuff node --record, one per replica (up to f may be missing), or their directory",
        Arity = ArgumentArity.OneOrMore,
    };

    public ReplayCommand()
        : base("replay", "Checks the protocol steps that nodes recorded against the proven model, which rejects unsafe steps.") =>
        Arguments.Add(_files);

    public override IReadOnlyList<string> Examples =>
        ["hotstuff replay steps", "hotstuff replay replica-0.steps replica-1.steps replica-2.steps replica-3.steps"];

    protected override Task<int> RunAsync(ParseResult arguments, CancellationToken cancellationToken)
    {
        StepFolder.Replay(arguments.GetRequiredValue(_files));
        return Task.FromResult(ExitCode.Ok);
    }
}

/// <summary>A directory with the steps that replicas recorded.</summary>
internal sealed class StepFolder(string root)
{
    public string FileOf(ReplicaId id) => Path.Combine(root, $"replica-{id.Index}.steps");

    /// <summary>Creates a directory, which must not contain steps of another run.</summary>
    public static StepFolder Create(string path)
    {
        try
        {
            var folder = Directory.CreateDirectory(path).FullName;
            if (Directory.EnumerateFiles(folder, "*.steps").Any())
                throw ProblemException.Usage($"--record is '{path}', which contains the steps of another run; choose a new directory");
            return new StepFolder(folder);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw ProblemException.Usage($"--record is '{path}'; it cannot be created: {exception.Message}");
        }
    }

    /// <summary>Replays all replicas except an optional Byzantine one.</summary>
    public void Replay(ReplicaId? without) => Replay([.. FilesIn(root).Where(file => without is not { } id || file != FileOf(id))]);

    /// <summary>Replays files or directories and prints the result.</summary>
    /// <exception cref="ProblemException">The model rejects a step, or a file is invalid.</exception>
    public static void Replay(IReadOnlyList<string> paths)
    {
        RecordedRun run;
        try
        {
            run = RecordedRun.Replay([.. paths.SelectMany(path => Directory.Exists(path) ? FilesIn(path) : [path])]);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new ProblemException(exception.Message);
        }

        if (run.Refusal is { } refusal)
            throw new ProblemException($"{refusal}. The proven model does not allow this step, so the replica may violate safety");
        var replicas = run.Replicas == 1 ? "1 replica" : $"{run.Replicas} replicas";
        Terminal.Line($"All {run.Steps:N0} recorded steps of {replicas} are steps of the proven model.");
    }

    private static IEnumerable<string> FilesIn(string folder)
    {
        var files = Directory.GetFiles(folder, "*.steps");
        return files.Length > 0 ? files.Order(StringComparer.Ordinal) : throw new InvalidDataException($"{folder} has no recorded steps");
    }
}
