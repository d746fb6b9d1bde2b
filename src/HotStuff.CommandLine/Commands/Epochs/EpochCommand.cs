using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff epoch</c>: reconfigures a running chain.</summary>
internal sealed class EpochCommand : Command
{
    public EpochCommand()
        : base("epoch", "Replaces, adds and removes replicas and changes keys and rules while the chain runs.")
    {
        Add(new EpochDraftCommand());
        Add(new EpochApproveCommand());
        Add(new EpochSubmitCommand());
        Add(new EpochStatusCommand());
        Add(new EpochSalvageCommand());
    }
}
