namespace HotStuff.Client.Wire;

/// <summary>Classifies rejections.</summary>
internal static class Rejections
{
    /// <summary>Whether the commands should merely be resent later or elsewhere.</summary>
    /// <remarks>
    /// Such rejections are unsigned. A forger could cause the same delay by dropping messages. Signing would cost an overloaded replica
    /// more than accepting the commands.
    /// </remarks>
    public static bool IsPostponement(this Rejected rejected) =>
        rejected.Reason is Rejected.Types.Reason.Overloaded or Rejected.Types.Reason.WindowFull;
}
