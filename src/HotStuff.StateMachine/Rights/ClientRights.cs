namespace HotStuff.StateMachine;

/// <summary>A client's permissions.</summary>
[Flags]
public enum ClientRights
{
    /// <summary>Nothing.</summary>
    None = 0,

    /// <summary>Read the state.</summary>
    Read = 1,

    /// <summary>Change the state.</summary>
    Write = 2,

    /// <summary>Revoke other clients' rights.</summary>
    Administer = 4,
}
