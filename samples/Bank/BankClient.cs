using System.Text.Json;
using HotStuff.Client;
using HotStuff.StateMachine;

namespace Bank;

/// <summary>The bank for the rest of a program: typed methods over commands and answers.</summary>
public sealed class BankClient(IHotStuffClient client)
{
    public Task<Answer> OpenAsync(string account, long deposit, CancellationToken cancellationToken = default) =>
        SubmitAsync(new OpenAccount(account, deposit), cancellationToken);

    public Task<Answer> TransferAsync(string from, string to, long amount, CancellationToken cancellationToken = default) =>
        SubmitAsync(new Transfer(from, to, amount), cancellationToken);

    /// <summary>The balance now: every transfer that was answered before this call is in it.</summary>
    public Task<Answer> GetBalanceAsync(string account, CancellationToken cancellationToken = default) =>
        ReadAsync(new GetBalance(account), cancellationToken);

    /// <summary>The balance as it was a moment ago. Cheaper: the replicas answer without ordering a command.</summary>
    public async Task<Answer> GetRecentBalanceAsync(string account, CancellationToken cancellationToken = default)
    {
        var answer = await client.QueryAsync(Write(new GetBalance(account)), cancellationToken);
        return Read(answer.Result);
    }

    /// <summary>The sum of all balances.</summary>
    public async Task<long> GetTotalAsync(CancellationToken cancellationToken = default) =>
        (await ReadAsync(new GetTotal(), cancellationToken)).Balance;

    private async Task<Answer> SubmitAsync(Command command, CancellationToken cancellationToken)
    {
        var result = await client.SubmitAsync(Write(command), cancellationToken);
        if (result.Status == CommandStatus.ResultForgotten)
            throw new HotStuffClientException(
                ClientFailure.ResultForgotten, "the command was executed, but the replicas no longer have its result");
        return Read(result.Result);
    }

    private async Task<Answer> ReadAsync(Command command, CancellationToken cancellationToken) =>
        Read((await client.ReadAsync(Write(command), cancellationToken)).Result);

    private static byte[] Write(Command command) => JsonSerializer.SerializeToUtf8Bytes(command, CommandJson.Default.Command);

    private static Answer Read(ReadOnlyMemory<byte> answer) => JsonSerializer.Deserialize(answer.Span, BankJson.Default.Answer)!;
}
