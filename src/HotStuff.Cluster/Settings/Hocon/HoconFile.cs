using Akka.Configuration;
using Akka.Configuration.Hocon;

namespace HotStuff.Cluster;

/// <summary>A file that another one includes.</summary>
/// <param name="File">Its name, with or without <c>.conf</c> or <c>.json</c>.</param>
/// <param name="IsRequired">Whether the file must exist.</param>
/// <param name="Place">The key that contains the include; empty at the root.</param>
internal sealed record HoconInclusion(string File, bool IsRequired, string Place);

/// <summary>Reads a HOCON file and its includes.</summary>
internal static class HoconFile
{
    private const int MaxInclusions = 10;
    private static readonly string[] Extensions = [".conf", ".json"];

    /// <summary>Reads the file and resolves substitutions. <paramref name="variable"/> looks up environment variables.</summary>
    /// <exception cref="SettingsException">A file cannot be read or is not HOCON.</exception>
    public static Config Read(string path, Config defaults, Func<string, string?> variable, ISet<string>? substituted = null)
    {
        var reading = new Reading();
        var fields = Spelled(Read(path, depth: 0, place: "", reading), NodeConfiguration.Accepted.Root.GetObject());
        try
        {
            return new HoconSubstitution(fields, defaults, variable) { Substituted = substituted }.Make();
        }
        catch (HoconException problem)
        {
            throw NotHocon(path, problem);
        }
    }

    private static HoconFields Read(string path, int depth, string place, Reading reading)
    {
        string text;
        try
        {
            text = BoundedFile.TextOf(reading.Read(path)).ReplaceLineEndings("\n");
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new SettingsException($"{path} cannot be read: {exception.Message}", exception);
        }

        try
        {
            return new HoconReader(text, inclusion => Include(inclusion, path, depth, reading), place).Read();
        }
        catch (HoconException problem)
        {
            throw NotHocon(path, problem);
        }
    }

    private static HoconFields Include(HoconInclusion inclusion, string by, int depth, Reading reading)
    {
        if (depth >= MaxInclusions)
            throw new HoconException($"it includes {inclusion.File}, which nests includes more than {MaxInclusions} deep");
        var file = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(by))!, inclusion.File);
        string[] found = MayExist(file) ? [file] : [.. Extensions.Select(extension => file + extension).Where(MayExist)];
        if (found.Length > 1)
            throw Ambiguous();
        if (found.Length > 0 || inclusion.IsRequired)
            return Read(found.FirstOrDefault(file), depth + 1, inclusion.Place, reading);
        if (inclusion.File.AsSpan().ContainsAny("*?$") || Directory.Exists(file))
            throw Ambiguous();
        return new HoconFields();

        SettingsException Ambiguous() => new($"{by}: include \"{inclusion.File}\" does not name one file: include each by its full name");
    }

    // File.Exists is also false in a directory that cannot be entered, although a file there may hold security settings.
    private static bool MayExist(string file)
    {
        try
        {
            return !File.GetAttributes(file).HasFlag(FileAttributes.Directory);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return problem is UnauthorizedAccessException;
        }
    }

    /// <summary>Normalizes key names, which a .NET host's <c>appsettings.json</c> spells differently.</summary>
    private static HoconFields Spelled(HoconFields fields, HoconObject reference)
    {
        var spelled = new HoconFields();
        foreach (var (name, values) in fields.Fields)
        {
            var known = EnvironmentKeys.Find(name, reference.Items.Keys) ?? name;
            var section = reference.Items.GetValueOrDefault(known) is { } value && value.IsObject() ? value.GetObject() : null;
            foreach (var node in values)
                spelled.Add([known], node is HoconFields inner && section is not null ? Spelled(inner, section) : node);
        }

        return spelled;
    }

    private static SettingsException NotHocon(string path, HoconException problem) =>
        new($"{path} is not HOCON: {problem.Message}", problem);

    /// <summary>What a file and its includes share. Each level of includes could otherwise multiply the size.</summary>
    private sealed class Reading
    {
        private int _bytes;

        public byte[] Read(string path)
        {
            var content = BoundedFile.Read(path);
            return (_bytes += content.Length) <= BoundedFile.MaxBytes
                ? content
                : throw new IOException($"the settings and their includes are longer than the limit of {BoundedFile.MaxBytes} bytes");
        }
    }
}

/// <summary>A HOCON error. Its message is always one line and names the line number.</summary>
internal sealed class HoconException(string message) : Exception(message.ReplaceLineEndings(" "));
