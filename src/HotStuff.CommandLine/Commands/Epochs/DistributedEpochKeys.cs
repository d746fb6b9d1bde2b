using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff keygen --distributed --epoch</c>: generates the share keys that a distributed epoch draft lacks.</summary>
internal sealed class DistributedEpochKeys
{
    private readonly string _file;
    private readonly string? _currentKeyFile;
    private readonly string _keyFile;
    private readonly EpochPlan? _plan;
    private readonly ReplicaId _replica;
    private readonly ReplicaKeys? _current;
    private readonly CeremonyRounds _rounds;

    /// <summary>
    /// An existing replica passes its key file, and a new replica its id. The private <paramref name="directory"/> receives the ceremony
    /// state and a new replica's key.
    /// </summary>
    public DistributedEpochKeys(string file, string? currentKeyFile, ReplicaId? replica, string exchange, string directory)
    {
        _file = file;
        _currentKeyFile = currentKeyFile;
        _plan = EpochPlan.Load(file);
        if (currentKeyFile is not null)
        {
            RenewedKeyFile.RequireFile(currentKeyFile);
            _current = ReplicaKeyFile.Read(
                currentKeyFile, _plan?.Terms.ChainId ?? NextEpoch.Load(file).Configuration.ChainId, CeremonyTerms.Signatures);
        }

        _replica = replica ?? _current?.Replica
            ?? throw ProblemException.Usage(
                "--key is missing; --epoch needs the key file of a replica that stays, or --replica with the number of a new one");
        if (_current is not null && _current.Replica != _replica)
            throw ProblemException.Usage(
                $"--replica is '{_replica.Index}'; allowed with {currentKeyFile} is {_current.Replica.Index}, or no --replica");
        _keyFile = currentKeyFile is null
            ? Path.Combine(directory, $"replica-{_replica.Index}.key")
            : RenewedKeyFile.NameOf(currentKeyFile);
        _rounds = new CeremonyRounds(_replica, exchange, directory);
    }

    /// <summary>Advances the ceremony; true once the keys are written.</summary>
    public async Task<bool> RunAsync(IReadOnlyCollection<ReplicaId> leftOut, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var found = _rounds.Find();
        if (_currentKeyFile is null && (found?.Terms.Next ?? _plan)?.Find(_replica).IdentityKey.Length > 0)
            throw ProblemException.Usage(
                $"--key is missing; {_replica} stays in the next epoch, and its new key file is written next to the current one");
        if (found is not { } state)
        {
            if (_plan is null)
                return RequireFinished();
            state = Begin(_plan);
        }
        else if (state.Terms.Next is null)
        {
            throw ProblemException.Usage($"{_rounds.StateFile} belongs to a ceremony for a new chain; --out DIR writes elsewhere");
        }
        else if (_plan is not null)
        {
            CeremonyTerms.Of(_plan).CheckAgainst(_file, state.Terms);
        }

        if (await _rounds.RunAsync(state, leftOut, timeout, cancellationToken) is not CeremonyStep.FinishEpoch finish)
            return false;
        Save(finish);
        return true;
    }

    private CeremonyState Begin(EpochPlan plan)
    {
        if (File.Exists(_keyFile))
        {
            throw ProblemException.Usage(_currentKeyFile is null
                ? $"{_keyFile} exists; --out DIR writes elsewhere"
                : $"{_keyFile} exists; {RenewedKeyFile.WhatToDo}");
        }

        return _rounds.Begin(() => CeremonyState.New(plan, _replica, _current));
    }

    private void Save(CeremonyStep.FinishEpoch finish)
    {
        if (File.Exists(_keyFile))
            ReplicaKeyFile.Load(_keyFile, finish.Next.Configuration).Dispose();
        else
            ReplicaKeyFile.Save(_keyFile, _currentKeyFile is null ? finish.Keys.OfNewReplica() : finish.Keys);
        // If the file is shared, other operators may already have completed and approved it.
        if (EpochPlan.Load(_file) is not null)
            finish.Next.Save(_file);
        else
            NextEpoch.Load(_file).Merge(finish.Next);
        _rounds.End();
        Report(finish.Next);
    }

    private bool RequireFinished()
    {
        var next = NextEpoch.Load(_file);
        if (!File.Exists(_keyFile))
            throw new ProblemException($"{_file}: the ceremony has finished, but {_keyFile} with the share key of {_replica} is missing");
        ReplicaKeyFile.Load(_keyFile, next.Configuration).Dispose();
        Report(next);
        return true;
    }

    private void Report(NextEpoch next)
    {
        var members = string.Join(", ", next.Configuration.Committee.Validators);
        Console.Out.WriteLine(
            $"{_file}: epoch {next.Configuration.Epoch.Number} with {members}; the same for all operators, digest {next.Digest}");
        Console.Out.WriteLine($"{_keyFile}: private, for {_replica} only");
    }
}
