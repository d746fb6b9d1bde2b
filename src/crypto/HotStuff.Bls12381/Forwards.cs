using System.Runtime.CompilerServices;

// Types that this assembly defined in version 0.1.0. Code compiled against that version looks for them here.
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.BlsPublicKey))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.BlsSecretKey))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.BlsSignature))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.FeldmanCommitments))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.HashedMessage))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.MultiSignatureKeys))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.ParticipantKeys))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.SecretPolynomial))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.SignedMessage))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.ThresholdDeal))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.ThresholdDealer))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.ThresholdKeys))]
[assembly: TypeForwardedTo(typeof(HotStuff.Bls12381.ThresholdShare))]
