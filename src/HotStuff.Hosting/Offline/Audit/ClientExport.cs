using System.Text;
using System.Text.Json;
using HotStuff.StateMachine;
using HotStuff.Storage;

namespace HotStuff.Offline;

/// <summary>Reduces a <see cref="CommandExport"/> to the lines of clients.</summary>
internal sealed class ClientExport(string path) : IDisposable
{
    private readonly NewFile _file = new(path);

    /// <summary>The temporary file to which the audit exports.</summary>
    public string FullFile { get; } = $"{path}.{Path.GetRandomFileName()}";

    public void Complete(CancellationToken cancellation)
    {
        foreach (var line in File.ReadLines(FullFile))
        {
            cancellation.ThrowIfCancellationRequested();
            using var json = JsonDocument.Parse(line, new() { MaxDepth = Shown.MaxDepth });
            if (json.RootElement.GetProperty("kind").ValueEquals(CommandExport.OfClient))
                _file.Stream.Write(Encoding.UTF8.GetBytes(line + "\n"));
        }

        _file.Complete();
    }

    public void Dispose()
    {
        _file.Dispose();
        WorkLock.TryCleanUp(() => File.Delete(FullFile));
    }
}
