using System.Collections.Concurrent;
using Akka.Event;
using HotStuff.Signer;

namespace HotStuff.Cluster;

/// <content>Log lines about the replica's signer process.</content>
public sealed partial class ReplicaNode
{
    private readonly ConcurrentDictionary<SigningRefusal, bool> _refusalsLogged = new();

    /// <inheritdoc/>
    string? IOperatedNode.SignerProblem => _signer?.Problem;

    private void WatchSigner()
    {
        if (_signer is null)
            return;
        _signer.Changed = problem =>
        {
            if (problem is null)
                _system.Log.Info("the signer is back");
            else
                _system.Log.Warning("nothing is signed for now: {0}", problem);
        };
        _signer.Refused = refusal =>
        {
            // Rejections tend to repeat, so log each kind once. The signer counts them.
            if (_refusalsLogged.TryAdd(refusal, true))
                _system.Log.Warning("the signer refused a signature: {0}", refusal.Describe());
        };
    }
}
