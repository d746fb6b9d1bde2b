using Bank;
using HotStuff.Client;
using HotStuff.Crypto;

const int Replicas = 4;
const int Accounts = 10;
const long Deposit = 100_00;

// Ctrl-C would only stop the replicas' hosts.
using var cancellation = new CancellationTokenSource();
Console.CancelKeyPress += (_, key) =>
{
    key.Cancel = true;
    cancellation.Cancel();
};

// The ports can be moved, in case they are taken: dotnet run -- 20000
var ports = args is [var basePort] ? PortPlan.From(int.Parse(basePort)) : PortPlan.Default;
var directory = Directory.CreateTempSubdirectory("bank-").FullName;
var replicas = new ReplicaHost[Replicas];
try
{
    // Snapshots are taken often, so that the replica that loses its disk fetches one.
    var chain = new ChainOptions { Limits = ChainOptions.Default.Limits with { SnapshotBlocks = 50 } };
    var rules = new Ledger();
    var (genesis, keys) = KeyGenerator.Create("bank", Replicas, chain.For(rules.StateMachineName, rules.LatestVersion), ports.Local);
    genesis.Save(Path.Combine(directory, "genesis.json"));
    for (var i = 0; i < Replicas; i++)
    {
        ReplicaKeyFile.Save(Path.Combine(directory, $"replica-{i}.key"), keys[i]);
        replicas[i] = new ReplicaHost(directory, i);
    }

    await Task.WhenAll(replicas.Select(replica => replica.StartAsync()));
    await using var client = await HotStuffClient.ConnectAsync(Path.Combine(directory, "genesis.json"), cancellation.Token);
    var bank = new BankClient(client);
    for (var i = 0; i < Accounts; i++)
        await bank.OpenAsync($"account-{i}", Deposit, cancellation.Token);
    Console.WriteLine($"{Replicas} replicas run. {Accounts} accounts have {Deposit} cents each.");

    await MoveMoneyAsync(bank, "with all replicas");
    var transfers = MoveMoneyAsync(bank, "while replica 3 stops and loses its disk");
    await replicas[3].KillAsync();
    await transfers;
    await replicas[3].StartAsync();
    await MoveMoneyAsync(bank, "while replica 3 catches up");

    var total = await bank.GetTotalAsync(cancellation.Token);
    var isSame = await HaveSameStateAsync(client);
    Console.WriteLine($"The balances add up to {total} cents (expected: {Accounts * Deposit}).");
    Console.WriteLine(isSame ? $"All {Replicas} replicas have the same balances." : "The replicas have different balances.");
    return isSame && total == Accounts * Deposit ? 0 : 1;
}
catch (OperationCanceledException)
{
    return 1;
}
finally
{
    await Task.WhenAll(replicas.Select(replica => replica.StopAsync()));
    Directory.Delete(directory, recursive: true);
}

// 1000 transfers between random accounts, 50 at the same time.
async Task MoveMoneyAsync(BankClient bank, string when)
{
    var outcomes = new System.Collections.Concurrent.ConcurrentBag<Outcome>();
    var options = new ParallelOptions { MaxDegreeOfParallelism = 50, CancellationToken = cancellation.Token };
    await Parallel.ForEachAsync(Enumerable.Range(0, 1000), options, async (_, cancellationToken) =>
    {
        var (from, to) = (Random.Shared.Next(Accounts), Random.Shared.Next(Accounts));
        var answer = await bank.TransferAsync($"account-{from}", $"account-{to}", Random.Shared.Next(50_00), cancellationToken);
        outcomes.Add(answer.Outcome);
    });
    Console.WriteLine($"{outcomes.Count} transfers {when}: {string.Join(", ", outcomes.CountBy(outcome => outcome))}");
}

// A replica may be some blocks behind the others, so they have a minute to become equal.
async Task<bool> HaveSameStateAsync(HotStuffClient client)
{
    for (var attempt = 0; attempt < 60; attempt++)
    {
        var status = await client.StatusAsync(includeDigest: true, TimeSpan.FromSeconds(5), cancellation.Token);
        if (status.All(replica => replica is not null) && status.DistinctBy(replica => replica!.StateDigest).Count() == 1)
            return true;
        await Task.Delay(TimeSpan.FromSeconds(1), cancellation.Token);
    }

    return false;
}
