using System.Text;
using HotStuff.StateMachine;
using HotStuff.Typed;

namespace HotStuff.NodeSimulation;

/// <summary>
/// Counts the clients' typed commands in the committed blocks, by name and outcome. Timers, queries and repeated responses do not count.
/// </summary>
internal sealed class CommandTally(NodeWorld world, TypedStateMachine machine) : IExecutionObserver
{
    /// <summary>In <see cref="NodeRun.Counts"/>, precedes the command's name.</summary>
    public const string Succeeded = "succeeded: ";

    /// <summary>In <see cref="NodeRun.Counts"/>, precedes the command's name and the reason.</summary>
    public const string Refused = "refused: ";

    public void CountChain()
    {
        foreach (var state in world.Chain.Replay(machine))
            state.Observer = this;
    }

    public void Executed(in CommandContext context, ReadOnlySpan<byte> command, ReadOnlySpan<byte> result)
    {
        if (machine.State.LastRun.WasRepeated || NameOf(command) is not { } name)
            return;
        var answer = result is [(byte)AnswerKind.NotStored, .. var rest] ? rest : result;
        if (answer is [(byte)AnswerKind.Answer, ..])
            world.Count(Succeeded + name);
        else if (answer is [(byte)AnswerKind.Refused, .. var text])
            world.Count($"{Refused}{name} {Encoding.UTF8.GetString(text).Split('\n')[0]}");
        else if (answer is [(byte)AnswerKind.Denied or (byte)AnswerKind.NotUnderstood or (byte)AnswerKind.RequestReused, ..])
            world.Count($"{Refused}{name} {(AnswerKind)answer[0]}");
    }

    private static string? NameOf(ReadOnlySpan<byte> command) =>
        Envelope.Read(command) is { IsCommand: true } read ? Encoding.UTF8.GetString(Envelope.NameOf(read.Body)) : null;
}
