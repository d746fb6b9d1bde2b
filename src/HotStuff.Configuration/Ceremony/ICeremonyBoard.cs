using HotStuff.Consensus;

namespace HotStuff.Crypto;

/// <summary>Bulletin board for ceremony messages. It needs no trust: messages are signed, and equivocation is detected.</summary>
public interface ICeremonyBoard
{
    /// <summary>Reads an unverified message; null if absent.</summary>
    /// <exception cref="ConfigurationProblemException">The message is unreadable.</exception>
    CeremonyMessage? Read(CeremonyRound round, ReplicaId from);

    /// <summary>Returns the message's path, for errors.</summary>
    string NameOf(CeremonyRound round, ReplicaId from);
}
