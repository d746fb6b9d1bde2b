namespace HotStuff.Crypto;

/// <summary>
/// Rounds of distributed key generation. An operator publishes at most one message per round, after reading the previous round.
/// </summary>
public enum CeremonyRound
{
    /// <summary>Operators publish identity key, encryption key, address and terms. These define the session.</summary>
    Roster,

    /// <summary>Dealers publish a hash of their polynomial, so none can adapt it to the others.</summary>
    Commit,

    /// <summary>Dealers publish Feldman commitments, a proof of possession and encrypted shares.</summary>
    Deal,

    /// <summary>Operators report dealers that sent them invalid shares.</summary>
    Complain,

    /// <summary>Accused dealers publish the disputed shares.</summary>
    Justify,

    /// <summary>Operators sign the computed genesis with their new key shares.</summary>
    Confirm,
}
