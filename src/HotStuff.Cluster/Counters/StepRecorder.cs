using Akka.Event;
using HotStuff.Consensus;
using HotStuff.Storage;

namespace HotStuff.Cluster;

/// <summary>
/// Appends each safety-relevant step to a file before it takes effect, for <c>hotstuff replay</c>. Steps are flushed to the operating
/// system, so they survive a killed process. Not thread-safe.
/// </summary>
internal sealed class StepRecorder : IDisposable
{
    private const int MaxKnown = 10_000;

    private readonly StreamWriter _file;
    private readonly HashSet<BlockId> _known = [];
    private bool _hasFailed;

    /// <exception cref="SettingsException">The file cannot be opened.</exception>
    public StepRecorder(string path)
    {
        try
        {
            SecretFiles.RefuseToOverwrite(path);
            var stream = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.Read);
            _file = new StreamWriter(stream);
            // A killed process may have left a partial line.
            if (stream.Position > 0)
                _file.WriteLine();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new SettingsException($"hotstuff.record-file is '{path}'; it cannot be written: {exception.Message}", exception);
        }
    }

    /// <summary>Reports a write failure, which stops recording but not the replica.</summary>
    public ILoggingAdapter Log { get; set; } = NoLogger.Instance;

    /// <summary>Records the replica's start in an epoch.</summary>
    public void Start(Replica replica) => Write([replica.StartFrom(replica.Persisted)]);

    public void Observe(ReplicaEvent happened) => Write(SafetySteps.In(happened));

    /// <summary>Records a completed Persist, or another effect before it runs.</summary>
    public void Record(Replica replica, Effect effect) => Write(SafetySteps.In(effect, replica.Self));

    public void Dispose() => _file.Dispose();

    private void Write(IEnumerable<SafetyStep> steps)
    {
        if (_hasFailed)
            return;
        try
        {
            var isEmpty = true;
            foreach (var step in steps)
            {
                if (step is SafetyStep.Received { Block.Id: var block } && !IsNew(block))
                    continue;
                _file.WriteLine(SafetyStepText.Encode(step));
                isEmpty = false;
            }

            if (!isEmpty)
                _file.Flush();
        }
        catch (IOException exception)
        {
            _hasFailed = true;
            Log.Error("stopped recording steps: {0}", exception.Message);
        }
    }

    /// <summary>Deduplicates blocks, which appear at proposal, vote and commit.</summary>
    private bool IsNew(BlockId block)
    {
        if (_known.Count == MaxKnown)
            _known.Clear();
        return _known.Add(block);
    }
}
