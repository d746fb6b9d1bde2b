using System.Text;
using HotStuff.Cluster;

namespace HotStuff.CommandLine;

/// <summary>
/// A log file that rotates by size. It tolerates external truncation, renaming and deletion, as by logrotate: each write appends to the
/// file currently at the path.
/// </summary>
internal sealed class LogFile : TextWriter
{
    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly LogFileSettings _settings;
    private FileStream _file;

    public LogFile(string path, LogFileSettings settings)
    {
        _path = Path.GetFullPath(path);
        _settings = settings;
        if (Path.GetDirectoryName(_path) is { } directory)
            Directory.CreateDirectory(directory);
        SecretFiles.RefuseToOverwrite(_path);
        _file = Open();
    }

    public override Encoding Encoding => Encoding.UTF8;

    public override void Write(char value) => Write([value]);

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(string? value) => Write(value.AsSpan());

    public override void WriteLine(string? value) => Write(value + NewLine);

    /// <summary>Concurrent writes do not interleave.</summary>
    public override void Write(ReadOnlySpan<char> buffer)
    {
        var bytes = new byte[Encoding.GetByteCount(buffer)];
        Encoding.GetBytes(buffer, bytes);
        lock (_lock)
        {
            if (!_file.CanWrite)
                return;
            // Pipes and terminals need no rotation.
            if (_file.CanSeek)
                GoToEnd(bytes.Length);
            _file.Write(bytes);
        }
    }

    protected override void Dispose(bool disposing)
    {
        lock (_lock)
            _file.Dispose();
        base.Dispose(disposing);
    }

    private FileStream Open() => new(_path, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);

    private void GoToEnd(int room)
    {
        Follow();
        if (_file.Length > 0 && _file.Length + room > _settings.MaxBytes)
            BeginAnother();
        // Seek every time, because the file may have been truncated.
        _file.Seek(0, SeekOrigin.End);
    }

    /// <summary>
    /// Reopens the path if the file was replaced. This object is the only writer, so a different length reveals a replacement.
    /// </summary>
    private void Follow()
    {
        if (new FileInfo(_path) is { Exists: true } named && named.Length == _file.Length)
            return;
        try
        {
            var opened = Open();
            _file.Dispose();
            _file = opened;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Writing to the moved file is better than losing lines.
        }
    }

    private void BeginAnother()
    {
        try
        {
            for (var age = _settings.MaxFiles - 1; age > 0; age--)
            {
                if (File.Exists(Older(age - 1)))
                    File.Move(Older(age - 1), Older(age), overwrite: true);
            }

            if (_settings.MaxFiles == 1)
                _file.SetLength(0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Exceeding the size limit is better than losing lines.
        }

        Follow();
    }

    private string Older(int age) => age == 0 ? _path : $"{_path}.old-{age}";
}
