using System.Diagnostics;
using k8s;
using k8s.Models;

namespace HotStuff.Host.Tests.Running;

/// <summary>The part of tests/pods.sh that needs no privileges.</summary>
public sealed class ProvisionedServiceTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private string Out => _directory.File("production");

    public void Dispose() => _directory.Dispose();

    [PlatformFact(Needs.Unix)]
    [Trait("Run", "long")]
    public async Task The_containers_of_a_pod_start_from_the_links_of_their_Secrets_and_survive_a_hangup()
    {
        var containers = await ProvisionAsync("--signers", "--open", "--base-port", $"{FreePorts.BasePort(2)}");
        using var node = Start(containers[0]);
        using var signer = Start(containers[1]);

        foreach (var service in (TestProcess[])[signer, node])
        {
            await Processes.LineWithAsync(service.StandardOutput, "ready");
            await Processes.SignalAsync(service.Id, "HUP");
            await Processes.LineWithAsync(service.StandardError, "SIGHUP is ignored");
        }

        foreach (var service in (TestProcess[])[node, signer])
        {
            await Processes.SignalAsync(service.Id, "TERM");
            await Processes.LineWithAsync(service.StandardOutput, "stopping on SIGTERM");
        }
    }

    [PlatformTheory(Needs.Ecdsa)]
    [InlineData("5000")]
    [InlineData("5010", "--base-port", "4700")]
    [Trait("Run", "long"), Trait("Stage", "manual")]
    public async Task A_program_gets_a_web_port_that_its_replica_does_not_use(string port, params string[] options)
    {
        var program = Assert.Single(await ProvisionAsync(["--program", "/app/Shop", "--machine=shop", "--state-machine-version=1", .. options]));

        Assert.Equal(port, Assert.Single(program.Env, one => one.Name == "ASPNETCORE_HTTP_PORTS").Value);
    }

    [PlatformFact(Needs.Ecdsa)]
    public async Task A_restore_uses_the_remembered_epochs_of_its_node()
    {
        var node = Assert.Single(await ProvisionAsync());

        var restore = Assert.Single((await PodInAsync("localhost/restore.yaml")).InitContainers);
        Assert.Equal(node.Env.Select(one => (one.Name, one.Value)), restore.Env.Select(one => (one.Name, one.Value)));
    }

    private async Task<IList<V1Container>> ProvisionAsync(params string[] options)
    {
        (await InProcess.RunAsync(["provision", "--kubernetes", "--hosts", "localhost", "--out", Out, .. options])).Succeeded();
        return (await PodInAsync("kubernetes.yaml")).Containers;
    }

    private async Task<V1PodSpec> PodInAsync(string file) => KubernetesYaml
        .LoadAllFromString(await File.ReadAllTextAsync(Path.Combine(Out, file)), strict: true)
        .OfType<V1StatefulSet>().Single().Spec.Template.Spec;

    private TestProcess Start(V1Container container)
    {
        var secret = Directory.CreateDirectory(_directory.File(container.Name)).FullName;
        Directory.Move(Path.Combine(Out, "localhost", container.Name), Path.Combine(secret, "..1"));
        Directory.CreateSymbolicLink(Path.Combine(secret, "..data"), "..1");
        foreach (var file in new DirectoryInfo(Path.Combine(secret, "..1")).GetFiles())
            File.CreateSymbolicLink(Path.Combine(secret, file.Name), $"..data/{file.Name}");
        var arguments = container.Args.Select(word => word.StartsWith('/') ? _directory.Path + word : word);
        return TestProcess.Start(new ProcessStartInfo(HotStuffProcess.Program, arguments)
        {
            WorkingDirectory = secret,
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });
    }
}
