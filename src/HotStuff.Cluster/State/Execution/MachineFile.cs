using System.Text;
using HotStuff.Consensus;
using HotStuff.Crypto;
using HotStuff.StateMachine;

namespace HotStuff.Cluster;

/// <summary>The file in which a data directory names its state machine. Another one would execute the stored blocks differently.</summary>
/// <remarks>
/// The first line is the name. Unless the machine is built in, the class follows, for error messages only, and then the names of a typed
/// service's tables.
/// </remarks>
internal sealed class MachineFile
{
    private const int MaxBytes = 1024 * 1024;

    private readonly string _directory;
    private readonly string _path;
    private readonly string[] _lines;

    public MachineFile(string directory)
    {
        (_directory, _path) = (directory, Path.Combine(directory, "machine"));
        var text = File.Exists(_path) ? ConfigurationFile.ReadText(_path, MaxBytes) : "";
        _lines = text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        IsUnknown = Name is null && File.Exists(Path.Combine(directory, "CURRENT"));
    }

    /// <summary>Null if there is no such file.</summary>
    public string? Name => _lines.FirstOrDefault();

    /// <summary>Whether the directory has data but no name: it is from an older version, or from the backup of an unnamed chain.</summary>
    public bool IsUnknown { get; }

    /// <exception cref="ConfigurationProblemException">The directory belongs to another state machine.</exception>
    public void Require(IStateMachine machine)
    {
        if (Name == machine.StateMachineName)
            return;
        var actual = LabelOf(machine);
        // An unnamed IStateMachine may be a wrapper of any other unnamed one.
        if (Name is not { } name || (!MachineNames.IsChosen(name) && (name is MachineNames.Other || actual is MachineNames.Other)))
            return;
        // Tables keep their names, so they tell unnamed services apart.
        var hasOtherTables = name is MachineNames.Typed && _lines is [_, _, .. { Length: > 0 } tables]
            && !MachineViews.Of(machine).DeclaredTables.Intersect(tables, StringComparer.Ordinal).Any();
        if (hasOtherTables || !MachineNames.Fits(name, actual))
            throw Mismatch(name, actual);
    }

    public ConfigurationProblemException Mismatch(string expected, string actual) => new(PlainText.Of(
        $"{_directory} has the data of the state machine '{expected}', but this program runs '{actual}'"
        + (expected == actual ? " with other tables" : "")
        + $": use {(_lines is [_, var type, ..] ? $"the program with {type}" : MachineNames.ProgramOf(expected))}. "
        + $"If the directory is mislabeled, write {actual} to {_path}"));

    /// <summary>The error for data without a name that another state machine has written.</summary>
    public ConfigurationProblemException Foreign(string actual, bool isTyped) => new(PlainText.Of(
        $"{_directory} has data, but no table of the state machine '{actual}': use "
        + (isTyped ? "the typed service" : $"{MachineNames.ProgramOf(MachineNames.KeyValue)}, or the StoredStateMachine")
        + $" that wrote it. If this program is the right one, write {actual} to {_path}"));

    public string Doubt(string actual) =>
        $"{_directory} may belong to another state machine than '{actual}': its state is empty, or looks like another's. "
        + $"Stop this program if it is the wrong one, and otherwise write {actual} to {_path}";

    /// <summary>Records the state machine to which the data is known to belong.</summary>
    public void Record(IStateMachine machine)
    {
        var (name, type) = (LabelOf(machine), machine.GetType());
        if (!MachineNames.Fits(Name, name))
            return;
        Write(MachineNames.IsBuiltIn(name)
            ? [name]
            : [name, $"the class {type.Name} of {type.Assembly.GetName().Name}", .. MachineViews.Of(machine).DeclaredTables]);
    }

    public void Record(string name) => Write([name]);

    /// <summary>
    /// Only the chain binds the name of a class, so the directory has the class's kind. On a chain without a name, a class may be renamed.
    /// </summary>
    private static string LabelOf(IStateMachine machine) => machine switch
    {
        _ when machine.StateMachineName != MachineNames.Of(machine.GetType()) => machine.StateMachineName,
        IStoredMachine { StoresResponses: true } => MachineNames.Typed,
        StoredStateMachine => MachineNames.Stored,
        _ => MachineNames.Other,
    };

    private void Write(string[] lines)
    {
        if (lines.SequenceEqual(_lines, StringComparer.Ordinal))
            return;
        Directory.CreateDirectory(_directory);
        ConfigurationFile.ReplaceOwn(_path, Encoding.UTF8.GetBytes(string.Join('\n', lines)));
    }
}
