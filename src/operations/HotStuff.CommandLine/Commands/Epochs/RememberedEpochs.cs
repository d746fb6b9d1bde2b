using HotStuff.Client;
using HotStuff.Consensus;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>
/// The <see cref="EpochMemory"/> in commands that read old files. The genesis file alone decides whether those are valid, so that the
/// verdict on a file does not change with time.
/// </summary>
internal static class RememberedEpochs
{
    /// <summary>Warns if a check that has passed fails with the remembered epochs.</summary>
    public static void Warn(Genesis genesis, Func<Genesis, string?> problemWith)
    {
        if (EpochMemory.Of(genesis) is { } memory && memory.Recall() is var known && known.Latest.Epoch.Number > genesis.Handovers.Length
            && problemWith(genesis.Trusting(known.Since(Epoch.Genesis))) is { } problem)
        {
            Console.Error.WriteLine($"hotstuff: warning: the later epochs in {memory.FilePath} do not confirm this: {problem}");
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
