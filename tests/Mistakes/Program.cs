using HotStuff.Hosting;
using Microsoft.Extensions.Hosting;
using Mistakes;

var builder = Host.CreateApplicationBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
if (builder.Configuration["Rules"] == "corrected")
    builder.Services.AddTypedReplica<CorrectedTill>();
else
    builder.Services.AddTypedReplica<Till>();
await builder.Build().RunAsync();
