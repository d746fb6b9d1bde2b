using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>A directory of message files, such as <c>2-deal.replica-3.json</c>. Operators share it or exchange copies.</summary>
internal sealed class ExchangeDirectory(string path) : ICeremonyBoard
{
    /// <summary>Maximum file size in bytes.</summary>
    public const int MaxFileBytes = 1024 * 1024;

    public CeremonyMessage? Read(CeremonyRound round, ReplicaId from)
    {
        var file = NameOf(round, from);
        return File.Exists(file) ? CeremonyMessageFile.Decode(file, ConfigurationFile.Read(file, MaxFileBytes)) : null;
    }

    public string NameOf(CeremonyRound round, ReplicaId from) =>
        Path.Combine(path, $"{(int)round}-{CeremonyMessageFile.Word(round)}.replica-{from.Index}.json");

    /// <summary>Writes a message and returns its path; null if the file exists.</summary>
    /// <exception cref="ConfigurationProblemException">The file cannot be written.</exception>
    public string? Publish(CeremonyMessage message)
    {
        var file = NameOf(message.Round, message.From);
        if (File.Exists(file))
            return null;
        ConfigurationFile.Replace(file, GenesisFile.ToBytes(CeremonyMessageFile.Encode(message)));
        return file;
    }
}

/// <summary>Bulletin board for ceremony messages. It need not be trusted: messages are signed, and equivocation is detected.</summary>
internal interface ICeremonyBoard
{
    /// <summary>Reads an unverified message; null if absent.</summary>
    /// <exception cref="ConfigurationProblemException">The message is unreadable.</exception>
    CeremonyMessage? Read(CeremonyRound round, ReplicaId from);

    /// <summary>Returns the message's path, for errors.</summary>
    string NameOf(CeremonyRound round, ReplicaId from);
}
