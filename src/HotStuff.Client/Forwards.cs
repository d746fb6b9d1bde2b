using System.Runtime.CompilerServices;

// These types were released in this assembly.
[assembly: TypeForwardedTo(typeof(HotStuff.Client.NodeResources))]
[assembly: TypeForwardedTo(typeof(HotStuff.Client.NodeStatus))]
[assembly: TypeForwardedTo(typeof(HotStuff.Client.RejectReason))]
