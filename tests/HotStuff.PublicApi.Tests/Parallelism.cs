// Clusters would starve each other on two cores.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
