using HotStuff.Hosting;
using HotStuff.Typed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Mistakes;

// Top-level statements would generate a public class Program, which hides the tool's from the tests.
internal static class Program
{
    private static async Task<int> Main(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
        if (builder.Configuration["Rules"] == "corrected")
            builder.Services.AddTypedReplica<CorrectedTill>();
        else if (builder.Configuration["Rules"] == "exact")
            builder.Services.AddTypedReplica<ExactTill>();
        else
            builder.Services.AddTypedReplica<Till>();
        if (builder.Configuration["Worker"] is { } mistake)
            builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<Worker>(services, mistake));
        try
        {
            await builder.Build().RunAsync();
        }
        catch (Exception) when (args.Contains("--Worker=is-caught", StringComparer.Ordinal))
        {
            await Console.Error.WriteLineAsync("the host has failed");
        }

        // As is common around Serilog. It overrides Environment.ExitCode.
        return 0;
    }

    private sealed class Worker(string mistake, IHostApplicationLifetime host, TypedClient till) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            await Task.Delay(Timeout.Infinite, host.ApplicationStarted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (mistake == "reads-forever")
                await till.QueryAsync(new PreviewRounding(9, 0), stoppingToken);
            if (mistake != "stops")
                throw mistake == "times-out" ? new TaskCanceledException() : new IOException("the mail server is down");
            host.StopApplication();
            await Task.Delay(Timeout.Infinite, stoppingToken);
        }
    }
}
