using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch</c>: reconfigures a running chain.</summary>
internal sealed class EpochCommand : Command
{
    public EpochCommand()
        : base("epoch", "Reconfigures a running chain: replaces, adds or removes replicas, and changes keys or rules.")
    {
        Add(new EpochDraftCommand());
        Add(new EpochReviewCommand());
        Add(new EpochApproveCommand());
        Add(new EpochSubmitCommand());
        Add(new EpochWithdrawCommand());
        Add(new EpochStatusCommand());
        Add(new EpochSalvageCommand());
    }
}
