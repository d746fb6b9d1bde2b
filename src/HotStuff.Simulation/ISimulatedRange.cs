namespace HotStuff.Simulation;

/// <summary>Progress of many simulations, readable while they run.</summary>
internal interface ISimulatedRange
{
    /// <summary>Total simulations.</summary>
    long Count { get; }

    /// <summary>Completed simulations.</summary>
    long Done { get; }

    /// <summary>Simulations with a violation.</summary>
    long Violated { get; }
}
