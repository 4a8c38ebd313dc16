/** The part of TweetNaCl that the booth uses. Its script sets this global. */
declare var nacl: {
  scalarMult(secret: Uint8Array, point: Uint8Array): Uint8Array;
  sign: {
    keyPair: { fromSeed(seed: Uint8Array): { publicKey: Uint8Array; secretKey: Uint8Array } };
    detached: {
      (message: Uint8Array, secretKey: Uint8Array): Uint8Array;
      verify(message: Uint8Array, signature: Uint8Array, publicKey: Uint8Array): boolean;
    };
  };
};
