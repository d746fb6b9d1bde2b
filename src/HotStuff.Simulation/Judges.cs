namespace HotStuff.Simulation;

/// <summary>The checkers that may fail a simulation.</summary>
[Flags]
internal enum Judges
{
    /// <summary>The invariants of docs/protocol.md.</summary>
    Invariants = 1,

    /// <summary>The model of docs/proofs.md.</summary>
    Model = 2,

    Both = Invariants | Model,
}
