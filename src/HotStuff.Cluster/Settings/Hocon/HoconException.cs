namespace HotStuff.Cluster;

/// <summary>A HOCON error. Its message is always one line and names the line number.</summary>
internal sealed class HoconException(string message) : Exception(message.ReplaceLineEndings(" "));
