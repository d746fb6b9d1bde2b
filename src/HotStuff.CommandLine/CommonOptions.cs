using System.CommandLine;
using HotStuff.Crypto;

namespace HotStuff.CommandLine;

/// <summary>Options that several commands share.</summary>
internal static class CommonOptions
{
    public const string DefaultDirectory = "./local";
    public const string WorkingDirectory = ".";

    /// <summary>For the commands that start and stop a local cluster.</summary>
    public static Option<string> LocalDirectory() => NewOption.Text("--dir", "The directory of a local cluster", DefaultDirectory, "DIR");

    /// <summary>For the commands that use a chain's files.</summary>
    public static Option<string?> Directory() => NewOption.OptionalText(
        "--dir", $"The folder with genesis.json; by default the current folder or {DefaultDirectory}, if only one of them has it", "DIR");

    /// <summary>The folder of a command that names none.</summary>
    /// <exception cref="ProblemException">Two folders could be meant.</exception>
    public static string FindDirectory() => (File.Exists("genesis.json"), File.Exists($"{DefaultDirectory}/genesis.json")) switch
    {
        (true, true) => throw ProblemException.Usage(
            $"both the current folder and {DefaultDirectory} have a genesis.json: choose one with --dir . or --dir {DefaultDirectory}"),
        (true, false) => WorkingDirectory,
        _ => DefaultDirectory,
    };

    public static Option<string?> Genesis(string description) => NewOption.OptionalText("--genesis", description, "FILE");

    public static Option<string?> Json() => NewOption.OptionalText("--json", "Writes the result as JSON to a file", "FILE");

    public static void MakeDirectory(string option, string path)
    {
        try
        {
            System.IO.Directory.CreateDirectory(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw ProblemException.Usage(
                $"{option} is '{path}', which cannot be created ({e.Message}); allowed: a directory that this user may write");
        }
    }

    public static void RequireWritable(ParseResult arguments, params IEnumerable<Option<string?>> options)
    {
        foreach (var option in options)
            RequireWritable(arguments, option);
    }

    /// <summary>Checks that an output file is writable and holds no secret, before there is a result to lose. Changes no file.</summary>
    public static void RequireWritable(ParseResult arguments, Option<string?> option)
    {
        if (arguments.GetValue(option) is { } path)
            RequireWritable(option, path);
    }

    /// <inheritdoc cref="RequireWritable(ParseResult, Option{string})"/>
    public static void RequireWritable(Option option, string path)
    {
        // Closing a named pipe would end its reader.
        if (ConfigurationFile.IsPipe(path))
            return;
        try
        {
            if (Path.GetDirectoryName(Path.GetFullPath(path)) is { } directory)
                System.IO.Directory.CreateDirectory(directory);
            SecretFiles.RefuseToOverwrite(path);
            var isNew = !File.Exists(path);
            new FileStream(path, FileMode.Append, FileAccess.Write).Dispose();
            // A command that fails leaves no empty file behind.
            if (isNew)
                File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw ProblemException.Usage(
                $"{option.Name} is '{path}', which cannot be written ({e.Message}); allowed: a file that this user may write");
        }
    }

    /// <summary>The folder of a command's chain; null if its genesis file is named instead.</summary>
    /// <exception cref="ProblemException">Two chains could be meant.</exception>
    public static ClusterDirectory? FindCluster(string? genesisFile, string? directory) => (genesisFile, directory) switch
    {
        (null, _) => new ClusterDirectory(directory ?? FindDirectory()),
        (_, null) => null,
        _ => throw ProblemException.Usage("--dir cannot be combined with --genesis: each of them selects the chain"),
    };

    public static Genesis FindGenesis(string? genesisFile, string? directory) =>
        FindCluster(genesisFile, directory)?.LoadGenesis() ?? HotStuff.Crypto.Genesis.Load(genesisFile!);

    /// <exception cref="ProblemException">The protocol does not support this cluster size.</exception>
    public static int ReplicasOf(ParseResult arguments, Option<int> replicas, string protocol)
    {
        var given = arguments.GetValue(replicas);
        return GenesisRules.AllowedInsteadOf(protocol, given) is { } allowed
            ? throw ProblemException.Usage($"{replicas.Name} is '{given}'; allowed: {allowed}")
            : given;
    }

    public static Func<int, ReplicaAddress> AddressesOf(string? hosts, int? basePort, int replicas)
    {
        var ports = basePort is { } port ? PortPlan.From(port) : PortPlan.Default;
        if (hosts is null)
            return ports.Local;

        var names = HostNames.Split(hosts).Select(text => HostNames.TryParse(text, out var host, out var problem)
            ? host
            : throw ProblemException.Usage(
                $"--hosts has '{text}'{(problem is null ? "" : $", {problem}")}; allowed: {HostNames.Allowed} for each replica")).ToArray();
        if (names.Length != replicas)
            throw ProblemException.Usage($"--hosts names {names.Length} hosts; allowed: one for each of the {replicas} replicas");
        // Ports need to differ only within a host: its k-th replica gets the plan's k-th ports.
        var positions = names.Select((name, i) => names.Take(i).Count(earlier => earlier == name)).ToArray();
        return i => new ReplicaAddress(names[i], ports.Of(positions[i]));
    }
}
