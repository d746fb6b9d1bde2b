namespace HotStuff.Typed;

/// <summary>The members of <see cref="TypedStateMachine"/> that a service overrides. Most of them are protected there.</summary>
internal interface IServiceRules
{
    int StepBytes { get; }

    long MaxStoredResponseBytesIn(int version);

    TimeSpan ResponseRetentionIn(int version);

    long MaxTableOperationsIn(int version);

    void Begin(int version);

    IReadOnlyList<TableMigration> MigrationsTo(int version);

    string? WhyDenied(ClientGrant grant, object request);

    ChangeFilter? ChangeFilterFor(ClientGrant grant);
}
