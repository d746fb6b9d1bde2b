using System.Runtime.CompilerServices;

// The kernels write every local before they read it. Zeroing their stack frames would cost as much as a few multiplications.
[module: SkipLocalsInit]
