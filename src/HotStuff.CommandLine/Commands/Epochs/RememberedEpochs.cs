using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>The <see cref="EpochMemory"/> in commands that read old files.</summary>
internal static class RememberedEpochs
{
    /// <summary>Repeats a check that has passed, with the remembered epochs.</summary>
    /// <exception cref="ProblemException">The check fails.</exception>
    public static void Confirm(string file, Genesis genesis, Func<Genesis, string?> problemWith)
    {
        if (EpochMemory.Of(genesis) is { } memory && memory.Recall() is var known && known.Latest.Epoch.Number > genesis.Handovers.Length
            && problemWith(genesis.Trusting(known.Since(Epoch.Genesis))) is { } problem)
        {
            throw new ProblemException(memory.NotConfirmed(file, problem));
        }
    }

    /// <summary>Forgets the epochs that a restore gives up. The restored replicas may lack the keys to deny them.</summary>
    public static void KeepOnly(Genesis genesis, EpochChain restored)
    {
        if (EpochMemory.Of(genesis) is not { } memory)
            return;
        var known = memory.Recall();
        var shared = known.Since(Epoch.Genesis).TakeWhile(one => one.End.Statement == restored.History.EndOf(one.End.Epoch)).Count();
        memory.Forget(known, new Epoch(shared));
    }
}
