using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Runs one operator's part of a key ceremony.</summary>
/// <remarks>
/// The exchange directory holds the public messages. <paramref name="directory"/> holds this operator's secrets between rounds. If the
/// <paramref name="founders"/> are known from member files, only they can enrol, and there is no session to compare.
/// </remarks>
internal sealed class CeremonyRounds(ReplicaId replica, string exchangePath, string directory, IReadOnlyList<Validator>? founders = null)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(500);

    private readonly ExchangeDirectory _exchange = new(exchangePath);

    public string StateFile { get; } = Path.Combine(directory, $"replica-{replica.Index}.ceremony");

    public CeremonyState? Find() => File.Exists(StateFile) ? CeremonyStateFile.Load(StateFile) : null;

    /// <summary>This replica's enrolment; null before the ceremony.</summary>
    public CeremonyBody.Enrolment? FindEnrolment() => _exchange.Read(CeremonyRound.Roster, replica)?.Body as CeremonyBody.Enrolment;

    public CeremonyState Begin(Func<CeremonyState> draw)
    {
        var enrolment = _exchange.NameOf(CeremonyRound.Roster, replica);
        if (File.Exists(enrolment))
            throw ProblemException.Usage(
                $"{enrolment} exists but {StateFile} does not: "
                + $"either another operator has enrolled as {replica}, or you must start over with a new --exchange");

        var state = draw();
        Directory.CreateDirectory(directory);
        Directory.CreateDirectory(exchangePath);
        CeremonyStateFile.Create(StateFile, state);
        return state;
    }

    /// <summary>Advances the ceremony, polling for messages until the timeout. Returns null if unfinished.</summary>
    public async Task<CeremonyStep?> RunAsync(
        CeremonyState state, IReadOnlyCollection<ReplicaId> leftOut, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var began = TimeProvider.System.GetTimestamp();
        state = Save(state.Without(leftOut));
        while (true)
        {
            foreach (var message in state.Published.Values)
            {
                if (_exchange.Publish(message) is { } file)
                    Console.Out.WriteLine($"{file}: published");
            }

            var step = new Ceremony(state, founders is null ? _exchange : new FoundersBoard(_exchange, founders)).Advance();
            switch (step)
            {
                case CeremonyStep.Publish publish:
                    state = Save(state.With(publish.Message));
                    break;
                case CeremonyStep.Wait when TimeProvider.System.GetElapsedTime(began) < timeout:
                    await Task.Delay(LookInterval, cancellationToken);
                    break;
                case CeremonyStep.Wait wait:
                    Report(step);
                    var missing = $"{wait.Round.ToString().ToLowerInvariant()} of {string.Join(", ", wait.For)}";
                    Console.Out.WriteLine($"waiting for {missing}; run the same command again when the files are there");
                    return null;
                case CeremonyStep.Fail fail:
                    Report(step);
                    throw new ProblemException($"no keys: {fail.Reason}");
                default:
                    Report(step);
                    return step;
            }
        }
    }

    /// <summary>Deletes the secrets. Call it last, because rerunning the command needs them.</summary>
    public void End() => File.Delete(StateFile);

    private CeremonyState Save(CeremonyState state)
    {
        CeremonyStateFile.Replace(StateFile, state);
        return state;
    }

    private void Report(CeremonyStep step)
    {
        if (step.Session is not null && founders is null)
            Console.Out.WriteLine($"session {step.Session}: check that all other operators see the same value");
        foreach (var dealer in step.Disqualified)
            Console.Out.WriteLine($"not a dealer, {dealer}");
    }

    private sealed class FoundersBoard(ICeremonyBoard board, IReadOnlyList<Validator> founders) : ICeremonyBoard
    {
        public CeremonyMessage? Read(CeremonyRound round, ReplicaId from)
        {
            var message = board.Read(round, from);
            var founder = founders[from.Index];
            return message?.Body is CeremonyBody.Enrolment given
                && (given.IdentityKey != founder.IdentityKey || given.Address != founder.Address)
                    ? throw new ConfigurationProblemException($"{NameOf(round, from)}: not the key and host in the member file of {from}")
                    : message;
        }

        public string NameOf(CeremonyRound round, ReplicaId from) => board.NameOf(round, from);
    }
}
