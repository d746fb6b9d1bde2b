namespace HotStuff.Laboratory;

/// <summary>The files of one owner of a <see cref="LocalConsortium"/>.</summary>
internal sealed record OwnerFolder(string Root)
{
    public string Name => Path.GetFileName(Root);

    /// <summary>The program's working directory, with its settings and data.</summary>
    public string Node => PathOf(ReplicaMachine.Node);

    public string LogFile => PathOf("program.log");

    /// <summary>Names the process of the <see cref="SuperviseCommand"/>.</summary>
    public string PidFile => PathOf("supervisor.pid");

    /// <summary>Exists while the program's host is started, and has its web addresses and process id as <c>up</c> prints them.</summary>
    public string StartedFile => PathOf("program.started");

    public string PathOf(string name) => Path.Combine(Root, name);
}
