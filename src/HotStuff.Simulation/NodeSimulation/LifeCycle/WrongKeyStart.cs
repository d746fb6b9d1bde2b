namespace HotStuff.NodeSimulation;

/// <summary>A new validator is first started with the files of an abandoned draft. No honest replica may submit its epoch then.</summary>
internal static class WrongKeyStart
{
    private const int Attempts = 6;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public static async Task RunAsync(NodeWorld world, SimulatedNode joining, NextEpoch draft)
    {
        var owners = world.Operator;
        var approved = owners.ApprovedWithout(absent: null, draft);
        var (right, wrong) = (joining.Keys[0], owners.NewKeys(joining.Id));
        var staying = draft.Configuration.Validators.Where(validator => validator.Replica != joining.Id);
        (joining.Keys[0], joining.Joins) = (wrong, NextEpoch.Draft(owners.Current, [.. staying, Operator.Describe(wrong)]));
        world.Note($"{joining.Id} has the key of an abandoned draft");
        world.Count("starts with a wrong key");
        joining.Start();
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            foreach (var validator in owners.Validators.Where(validator => !validator.IsByzantine))
                validator.Process?.Soon(() => Propose(validator));
            await owners.Process.Delay(Pause);
        }

        joining.Crash(Pause, losesPower: false);
        (joining.Keys[0], joining.Joins) = (right, draft);

        void Propose(SimulatedNode validator)
        {
            // A paused process may get here after the key has been corrected.
            if (joining.Keys[0] == wrong && validator.Node is { } node && node.Propose(approved) is null)
                world.Fail(Checks.Recovers, $"{validator.Id} submits an epoch although {joining.Id} runs with a wrong key");
        }
    }
}
