using System.CommandLine;
using System.Text;
using HotStuff.Cluster;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.CommandLine;

/// <summary>The state machines of <c>hotstuff node</c>, and the file by which a data directory remembers its own.</summary>
internal static class BuiltInMachines
{
    public const string KeyValue = "kv";
    public const string Events = "events";

    // Directories of the key-value store have no such file.
    private const string Marker = "machine";

    public static Option<string?> Option(string purpose) => NewOption.OptionalChoice("--machine", purpose, "NAME", KeyValue, Events);

    public static IStateMachine Create(string? name) => name == Events ? new EventStore() : new KeyValueStore();

    /// <summary>The machine that <c>--machine</c> or its short form <c>--key-value</c> names; null without either.</summary>
    public static string? Named(string? machine, bool isKeyValue) => !isKeyValue ? machine
        : machine is null ? KeyValue
        : throw ProblemException.Usage("--key-value cannot be combined with --machine");

    /// <summary>Creates a node's machine. Another one than before would execute the stored blocks differently, and is refused.</summary>
    public static IStateMachine Open(NodeSettings settings)
    {
        if (settings.Durability == Durability.Memory)
            return Create(settings.Machine);
        var directory = settings.DataDirectory;
        var stored = StoredIn(directory);
        if (stored is null)
            Remember(directory, settings.Machine);
        else if (stored is not (KeyValue or Events))
            throw new ProblemException($"{Path.Combine(directory, Marker)} names a state machine that this version does not have");
        else if (settings.Machine is { } wanted && wanted != stored)
            throw ProblemException.Usage($"the machine is '{wanted}', but {directory} was created or restored with --machine {stored}");
        return Create(stored ?? settings.Machine);
    }

    public static void Remember(string directory, string? name)
    {
        if (name == Events)
            ConfigurationFile.Replace(Path.Combine(Directory.CreateDirectory(directory).FullName, Marker), Encoding.UTF8.GetBytes(name));
    }

    private static string? StoredIn(string directory) => Path.Combine(directory, Marker) is var marker && File.Exists(marker)
        ? Encoding.UTF8.GetString(ConfigurationFile.Read(marker, maxBytes: 64).Span).Trim()
        : File.Exists(Path.Combine(directory, "CURRENT")) ? KeyValue : null;
}
