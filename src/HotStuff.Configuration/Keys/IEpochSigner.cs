using HotStuff.Consensus;

namespace HotStuff.Configuration;

/// <summary>A local or remote signer that supports key changes between epochs.</summary>
internal interface IEpochSigner : IReplicaSigner
{
    /// <summary>Key file path or signer process address.</summary>
    string Origin { get; }

    bool HasKeysOf(Validator validator);

    /// <summary>Finds the replica's keys for another epoch; null if unavailable.</summary>
    /// <remarks>
    /// <paramref name="last"/> is the finished, final epoch of the current keys. If given, new keys replace the key file. Pass null if the
    /// current keys are not older.
    /// </remarks>
    IEpochSigner? Find(EpochConfiguration configuration, Validator validator, Epoch? last);
}
