// Each sample runs replicas: on two cores they would starve each other.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
