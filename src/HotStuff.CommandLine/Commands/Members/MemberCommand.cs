using System.CommandLine;

namespace HotStuff.CommandLine;

/// <summary><c>hotstuff member</c>: founds or joins a chain whose replicas have different owners.</summary>
internal sealed class MemberCommand : Command
{
    public MemberCommand()
        : base("member", "Founds or joins a chain whose replicas have different owners, without sharing a secret.")
    {
        Add(new MemberCreateCommand());
        Add(new MemberAssembleCommand());
        Add(new MemberCheckCommand());
    }
}
