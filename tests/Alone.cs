namespace HotStuff.Testing;

/// <summary>Tests that change or observe the whole process, such as its environment or its meters, and so run while no other does.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
