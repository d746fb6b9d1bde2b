using System.Runtime.CompilerServices;

// These types were in this assembly in version 0.1.0. The forwards keep code that was compiled against that version working.
[assembly: TypeForwardedTo(typeof(HotStuff.Client.NodeResources))]
[assembly: TypeForwardedTo(typeof(HotStuff.Client.NodeStatus))]
[assembly: TypeForwardedTo(typeof(HotStuff.Client.RejectReason))]
