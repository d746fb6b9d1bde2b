namespace HotStuff.Operator.Tests;

/// <summary>Runs operator commands on a fake node, without a network.</summary>
public abstract class PaletteTest : IAsyncLifetime
{
    private protected FakeNode Node { get; } = new();

    private protected FakeLog Log { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await Node.DisposeAsync();

    private protected Task<CommandAnswer> AnswerAsync(string line) =>
        OperatorPalettes.Catalog.RunAsync(
            CommandWords.Split(line), new OperatorContext(Node, Log, Node.Kill), "here", CancellationToken.None);

    private protected async Task<CommandResult> ResultAsync(string line) => Assert.IsType<CommandResult>(await AnswerAsync(line));

    private protected async Task<string[]> LinesAsync(string line) => [.. ResultText.Lines(await ResultAsync(line))];

    private protected async Task<string> ProblemAsync(string line)
    {
        var problem = await Assert.ThrowsAsync<CommandProblemException>(() => AnswerAsync(line));
        Assert.False(problem.IsUsage);
        return problem.Message;
    }

    private protected async Task<string> UsageProblemAsync(string line)
    {
        var problem = await Assert.ThrowsAsync<CommandProblemException>(() => AnswerAsync(line));
        Assert.True(problem.IsUsage);
        return problem.Message;
    }
}
