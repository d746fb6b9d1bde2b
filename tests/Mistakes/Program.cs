using HotStuff.Hosting;
using Microsoft.Extensions.Hosting;

namespace Mistakes;

// Top-level statements would generate a public class Program, which hides the tool's from the tests.
internal static class Program
{
    private static async Task Main(string[] args)
    {
        var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
        if (builder.Configuration["Rules"] == "corrected")
            builder.Services.AddTypedReplica<CorrectedTill>();
        else
            builder.Services.AddTypedReplica<Till>();
        await builder.Build().RunAsync();
    }
}
