using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff keygen --distributed</c>: creates a new chain's genesis file and one operator's key.</summary>
internal sealed class DistributedKeygen(ReplicaId replica, CeremonyRounds rounds, string directory)
{
    private string GenesisFile { get; } = Path.Combine(directory, "genesis.json");

    private string KeyFile { get; } = Path.Combine(directory, $"replica-{replica.Index}.key");

    /// <summary>Whether the keys exist, match the enrolled identity, and no ceremony state remains.</summary>
    public bool IsFinished()
    {
        if (File.Exists(rounds.StateFile) || !File.Exists(GenesisFile) || !File.Exists(KeyFile))
            return false;
        if (rounds.FindEnrolment() is not { } enrolment)
            return false;

        var genesis = Genesis.Load(GenesisFile);
        using var signer = ReplicaKeyFile.Load(KeyFile, genesis);
        if (signer.IdentityKey != enrolment.IdentityKey)
            return false;
        Report(genesis);
        return true;
    }

    public CeremonyState Begin(CeremonyTerms terms, ReplicaAddress address)
    {
        foreach (var file in new[] { GenesisFile, KeyFile }.Where(File.Exists))
            throw ProblemException.Usage($"{file} exists; --out DIR writes elsewhere");
        return rounds.Begin(() => CeremonyState.New(terms, replica, address));
    }

    /// <summary>Advances the ceremony; true once the keys are written.</summary>
    public async Task<bool> RunAsync(
        CeremonyState state, IReadOnlyCollection<ReplicaId> leftOut, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (await rounds.RunAsync(state, leftOut, timeout, cancellationToken) is not CeremonyStep.Finish finish)
            return false;
        if (File.Exists(KeyFile))
            ReplicaKeyFile.Load(KeyFile, finish.Genesis).Dispose();
        else
            ReplicaKeyFile.Save(KeyFile, finish.Keys.OfNewReplica());
        finish.Genesis.Save(GenesisFile);
        rounds.End();
        Report(finish.Genesis);
        return true;
    }

    private void Report(Genesis genesis)
    {
        Console.Out.WriteLine(
            $"{GenesisFile}: chain {genesis.Chain}, {genesis.Validators.Length} replicas, {genesis.Signatures}; "
            + $"the same for all operators, id {genesis.ChainId.Hash}");
        Console.Out.WriteLine($"{KeyFile}: private, for this replica only");
    }
}
