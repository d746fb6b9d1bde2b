// Each test starts replicas: on two cores they would starve each other. One test also sets environment variables.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
