using System.Diagnostics;
using System.Reflection;
using System.Security.Cryptography;

namespace HotStuff.Repository.Tests;

/// <summary>A layer is a project or one of its folders. The compiler cannot keep folders apart, so these tests read the compiled code.</summary>
public class LayerTests
{
    /// <summary>A layer may use these, and whatever they may use. It runs in the simulator of whole nodes if it is seeded.</summary>
    private static readonly Dictionary<string, (bool IsSeeded, string[] Below)> Layers = new(StringComparer.Ordinal)
    {
        ["Akka"] = (false, []),
        ["ASP.NET Core"] = (false, []),
        ["Consensus"] = (true, []),
        ["Runtime"] = (false, []),
        ["Crypto/Curves"] = (false, []),
        ["Crypto/Signatures"] = (false, ["Consensus", "Crypto/Curves"]),
        ["Crypto/Configuration"] = (false, ["Crypto/Signatures", "Runtime"]),
        ["Crypto/Tls"] = (false, ["Crypto/Configuration"]),
        ["Crypto"] = (true, ["Crypto/Configuration"]),
        ["StateMachine"] = (true, ["Consensus"]),
        ["Storage"] = (false, ["Consensus", "Runtime"]),
        ["Storage/StateStore"] = (true, ["StateMachine", "Storage"]),
        ["Storage/Sync"] = (true, ["Crypto", "Storage/StateStore"]),
        ["Client/ClientProtocol"] = (true, ["Crypto", "Crypto/Tls", "StateMachine"]),
        ["Client"] = (true, ["Client/ClientProtocol"]),
        ["Typed"] = (true, ["Client"]),
        ["Persistence"] = (false, ["Akka", "Client"]),
        ["Cluster/Signer"] = (false, ["Crypto/Tls"]),
        ["Cluster/Network"] = (true, ["Akka", "Client", "Storage"]),
        ["Cluster/Settings"] = (true, ["Cluster/Network", "Cluster/Signer", "Storage/Sync"]),
        ["Cluster/Remoting"] = (true, ["Cluster/Settings"]),
        ["Cluster/Counters"] = (true, ["Cluster/Remoting"]),
        ["Cluster/Epochs"] = (true, ["Cluster/Counters"]),
        ["Cluster/Actors"] = (true, ["Cluster/Epochs"]),
        ["Cluster/State"] = (true, ["Cluster/Actors"]),
        ["Cluster/Management"] = (true, ["Cluster/State"]),
        ["Cluster/Monitoring"] = (true, ["Cluster/Management"]),
        ["Cluster"] = (true, ["Cluster/Monitoring"]),
        ["Hosting/Offline"] = (true, ["Cluster"]),
        ["Hosting/Operator"] = (false, ["Cluster"]),
        ["Hosting/Web"] = (false, ["ASP.NET Core", "Cluster"]),
        ["Hosting"] = (false, ["Hosting/Offline", "Hosting/Operator", "Hosting/Web", "Typed"]),
        ["PrivateValues"] = (true, ["Hosting/Offline", "Typed"]),
        ["PrivateValues/Hosting"] = (false, ["Hosting", "PrivateValues"]),
        ["Simulation"] = (false, ["Cluster/Signer", "Storage/Sync"]),
        ["Simulation/NodeSimulation"] = (true, ["PrivateValues", "Simulation"]),
        ["TestKit"] = (false, ["PrivateValues/Hosting", "Simulation/NodeSimulation"]),
        ["CommandLine"] = (false, ["Hosting"]),
        ["Laboratory"] = (false, ["CommandLine", "Simulation/NodeSimulation"]),
    };

    private static readonly ILookup<string, (Type User, MemberInfo Used)> Uses = CompiledCode.Files.Keys
        .SelectMany(type => CompiledCode.UsedBy(type).Distinct().Select(used => (User: type, Used: used)))
        .ToLookup(use => LayerOf(use.User)!, StringComparer.Ordinal);

    [Fact]
    public void Layers_use_each_other_in_one_direction()
    {
        var wrong =
            from layer in Uses
            let allowed = Reach(layer.Key)
            from use in layer
            let used = CompiledCode.TopLevel(use.Used)
            where LayerOf(used) is { } other && !allowed.Contains(other)
            select $"{use.User.Name} of {layer.Key} uses {used.Name} of {LayerOf(used)}";

        Assert.True(!wrong.Any(), string.Join('\n', wrong.Distinct()));
    }

    [Fact]
    public void Every_layer_has_code_and_every_written_type_has_a_layer()
    {
        var unplaced = CompiledCode.Files.Keys.Select(type => type.Assembly).Distinct()
            .Where(assembly => assembly.GetName().Name != "HotStuff.Persistence")
            .SelectMany(assembly => assembly.GetTypes())
            .Where(type => type is { IsNested: false, Name: not ['<', ..], Namespace: ['H', ..] } && !CompiledCode.Files.ContainsKey(type));

        Assert.Empty(unplaced);
        Assert.Equal(["Akka", "ASP.NET Core"], Layers.Keys.Where(layer => !Uses.Contains(layer)));
    }

    [Fact]
    public void Each_folder_of_Cluster_but_the_node_is_a_layer() => Assert.All(
        CompiledCode.Files.Values.Select(file => file.Split('/')).Where(path => path is ["HotStuff.Cluster", not "Node", _, ..]),
        path => Assert.Contains($"Cluster/{path[1]}", Layers.Keys));

    /// <summary>Seeded layers get their clock, randomness and threads from <c>HostRuntime</c>, so that a seed replays a node.</summary>
    [Fact]
    public void Seeded_layers_use_no_real_clock_randomness_or_threads()
    {
        string[] outsideSimulations = ["InMemoryClient uses TaskScheduler.get_Default", "ScratchEntries uses Thread.Sleep"];

        var unseeded = Uses.Where(layer => Layers[layer.Key].IsSeeded).SelectMany(layer => layer)
            .Where(use => use.Used is MethodBase method && EscapesTheSeed(method))
            .Select(use => $"{use.User.Name} uses {use.Used.DeclaringType!.Name}.{use.Used.Name}");

        Assert.Equal(string.Join('\n', outsideSimulations), string.Join('\n', unseeded.Distinct().Order(StringComparer.Ordinal)));
    }

    private static bool EscapesTheSeed(MethodBase method)
    {
        var parameters = method.GetParameters().Select(parameter => parameter.ParameterType).ToList();
        return (CompiledCode.TopLevel(method).Name, method.Name) switch
        {
            (nameof(Stopwatch) or nameof(Timer) or nameof(RandomNumberGenerator) or nameof(Parallel) or nameof(ThreadPool), _) => true,
            (nameof(TimeProvider), "get_System") or (nameof(DateTime) or nameof(DateTimeOffset), "get_Now" or "get_UtcNow") => true,
            (nameof(Environment), "get_TickCount" or "get_TickCount64" or "get_ProcessorCount") => true,
            (nameof(Random), "get_Shared") or (nameof(Guid), "NewGuid" or "CreateVersion7") => true,
            (nameof(Random), ".ctor") => parameters is [],
            (nameof(Task), "Run") or (nameof(TaskScheduler), "get_Default") or (nameof(Thread), "Sleep") => true,
            (nameof(CancellationTokenSource), "CancelAfter" or "CancelAsync") => true,
            (nameof(PeriodicTimer) or nameof(CancellationTokenSource), ".ctor") or (nameof(Task) or "Task`1", "Delay" or "WaitAsync") =>
                parameters.Any(type => type == typeof(TimeSpan) || type == typeof(int)) && !parameters.Contains(typeof(TimeProvider)),
            _ => false,
        };
    }

    private static HashSet<string> Reach(string layer) => [layer, .. Layers[layer].Below.SelectMany(Reach)];

    private static string? LayerOf(Type type)
    {
        if (CompiledCode.Files.TryGetValue(type, out var file) && file["HotStuff.".Length..].Split('/') is [var project, var folder, ..])
            return Layers.ContainsKey($"{project}/{folder}") ? $"{project}/{folder}" : project;
        return type.Namespace?.Split('.') switch
        {
            ["Akka", ..] => "Akka",
            ["Microsoft", "AspNetCore", ..] => "ASP.NET Core",
            _ => null,
        };
    }
}
