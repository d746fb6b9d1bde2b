using System.Text;

namespace HotStuff.Typed;

/// <summary>Starts the epoch's version of the rules: builds its indexes, runs its migrations, and calls <c>Begin</c>.</summary>
internal sealed class VersionStarter(
    IServiceRules rules, Declarations declarations, MachineState state, ChangeWriter changes, RuleFailures failures, TypedViews views)
{
    private bool HasBegun => state.VersionBegun >= state.Context.Version;

    public static byte[] CallOf(int version) =>
        Envelope.Call(Change.VersionStart, Encoding.ASCII.GetBytes(FormattableString.Invariant($"{{\"version\":{version}}}")));

    /// <summary>Does the block's share of the work, and returns the size of its writes.</summary>
    public long Step()
    {
        changes.Contract.NoteFormat();
        if (HasBegun)
            return 0;
        state.Store.Ledger?.ChargeNobody();
        var walk = new RowWalk(state);
        var written = 0L;
        var mayContinue = walk.TryStartStep(state.Context.Height, state.Format.StartsVersionInSteps ? rules.StepBytes : null);
        while (mayContinue && !HasBegun)
        {
            var number = Encoding.ASCII.GetBytes(FormattableString.Invariant($"{state.VersionBegun + 1}"));
            using var mark = views.Running.BeginOwn(CallKind.VersionStart, state.Context.Height, new(number, arguments: []));
            using var scope = new TableScope(state, isCommand: true);
            state.Clock.Phase = Continue(walk);
            mayContinue = state.Clock.Phase == VersionPhase.InForce;
            if (!mayContinue)
                changes.CommitUnlisted();
            written += state.Tables.ChangedBytes;
        }

        return written;
    }

    /// <inheritdoc cref="IVersionedMachine.StepTowardsVersion"/>
    public VersionStep StepWithoutCommand(in CommandContext context)
    {
        state.BeginCommand(context);
        var written = Step();
        state.EndCommand();
        // Only at the end, so that an exception in Begin takes precedence.
        if (HasBegun)
            failures.ThrowIfMigrationFailed(context.Version);
        return new VersionStep(HasBegun, state.IsMigrating, written);
    }

    /// <summary>Works on the next version, and returns how far the step got.</summary>
    private VersionPhase Continue(RowWalk walk)
    {
        if (!state.IsMigrating)
        {
            if (!walk.TryFinish(new NewIndexes(declarations, state).Passes()))
                return VersionPhase.Indexing;
            state.Clock.Version++;
            state.Clock.Phase = VersionPhase.InForce;
        }

        if (!walk.TryFinish([.. rules.MigrationsTo(state.Version).Select(KeepingFailedRows)]))
            return VersionPhase.Migrating;
        Begin(state.Version);
        return VersionPhase.InForce;
    }

    private void Begin(int version)
    {
        // No client's row can make the first version fail.
        if (version == 1)
            RunRules(() => rules.Begin(1));
        else
            Attempt(UnmigratedRows.Begin, FormattableString.Invariant($"Begin({version})"), key: [], () => rules.Begin(version));
        if (!state.Format.IsVersionStartAChange)
        {
            changes.CommitUnlisted();
            return;
        }

        var call = CallOf(version);
        changes.CommitChange(ChangeCause.VersionStart, call, "null"u8);
        views.ReportOwn(ChangeCause.VersionStart, state.Context, call, Envelope.Answer(AnswerKind.Answer, "null"));
    }

    private TableMigration KeepingFailedRows(TableMigration migration)
    {
        var name = $"the migration of a row of {migration.Table.Name}";
        return new(migration.Table, (key, row) => Attempt(UnmigratedRows.Migration, name, key, () => migration.Visit(key, row)));
    }

    private void RunRules(Action run)
    {
        state.Tracker?.Begin();
        run();
        state.Tracker?.Complete();
    }

    /// <summary>Rolls back and lists a step that throws. Clients choose the rows that it meets, so it must not stop the replicas.</summary>
    private void Attempt(string step, string name, byte[] key, Action run)
    {
        var before = state.Clock;
        try
        {
            state.Tables.Attempt(() => RunRules(run));
        }
        catch (Exception exception) when (!RuleFailures.IsOfMachine(exception))
        {
            state.Store.Entries.ThrowIfFailed();
            state.Clock = before;
            new UnmigratedRows(state.Tables, state.Version).Add(key, step);
            failures.AddMigration(state.Version, name, exception);
        }
    }
}
