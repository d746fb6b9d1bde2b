// Two classes pack from the same output folders.
[assembly: CollectionBehavior(DisableTestParallelization = true)]

// Every test needs packing first. The quick tests leave out this project (Directory.Solution.targets).
[assembly: AssemblyTrait("Run", "long")]
