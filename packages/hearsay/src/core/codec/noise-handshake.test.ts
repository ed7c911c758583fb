import { createPrivateKey, createPublicKey, hkdfSync } from "node:crypto";
import { expect, test } from "vitest";
import { keyPairOf, nodeNoise } from "../../runtime/platform/noise.ts";
import { TAG_BYTES } from "./aead.ts";
import { NO_BYTES } from "./field.ts";
import { hkdf, NoiseHandshake } from "./noise-handshake.ts";
import { refusal } from "./test/limits.ts";
import { fromHex, toHex } from "./test/vectors.ts";

// The vector for Noise_NNpsk0_25519_AESGCM_SHA256 from vectors/cacophony.txt of
// github.com/haskell-cryptography/cacophony, which is in the public domain.
const PROLOGUE = fromHex("4a6f686e2047616c74");
const PSK = fromHex("54686973206973206d7920417573747269616e20706572737065637469766521");
const EPHEMERALS = [
  "893e28b9dc6ca8d611ab664754b8ceb7bac5117349a4439a6b0569da977c464a",
  "bbdb4cdbd309f1a1f2e1456967fe288cadd6f712d65dc7b7793d5e63da6b375b",
];
const MESSAGES = [
  [
    "4c756477696720766f6e204d69736573",
    "ca35def5ae56cec33dc2036731ab14896bc4c75dbb07a61f879f8e3afa4c79447c37a89fc17813788d30df2d59501d6066f5f8aecc3406bbd9829f2d24a531b1",
  ],
  [
    "4d757272617920526f746862617264",
    "95ebc60d2b1fa672c1f46a8aa265ef51bfe38e7ccb39ec5be34069f1448088432f29d79368ef9de4e1ae7a362fb05bf0ad668e026bf5714554497b3a720461",
  ],
  ["462e20412e20486179656b", "7c01e898a6201f36aecee532e29cd0b7f8ffa29d3366ad0dce39a6"],
  ["4361726c204d656e676572", "a9ff535aace3db6a1da1a7fb00fe2de2622bb373abad9fb42c00e0"],
  [
    "4a65616e2d426170746973746520536179",
    "6cfc49a3e65472edc2d0152abe5ce950170a8a47c959f30bd48b5f0aacf29adbfd",
  ],
  [
    "457567656e2042f6686d20766f6e2042617765726b",
    "9bc86e6d974ed21ba04604a94aa68de21677eb409ead070c0cd569b069ee19ba142aa4c1a9",
  ],
] as const;

/** What precedes an X25519 key in PKCS #8 (RFC 8410, section 7). */
const PKCS8 = "302e020100300506032b656e04220420";

function sideWith(ephemeral: string): NoiseHandshake {
  const key = createPrivateKey({
    key: Buffer.from(PKCS8 + ephemeral, "hex"),
    format: "der",
    type: "pkcs8",
  });
  const publicKey = createPublicKey(key).export({ format: "der", type: "spki" }).subarray(-32);
  return new NoiseHandshake(
    { ...nodeNoise, keyPair: () => keyPairOf(key, publicKey) },
    PROLOGUE,
    PSK,
  );
}

const side = (psk = PSK, prologue = PROLOGUE) => new NoiseHandshake(nodeNoise, prologue, psk);

test("both sides reproduce the published vector", () => {
  const sides = EPHEMERALS.map(sideWith);
  for (const [i, [payload, message]] of MESSAGES.slice(0, 2).entries()) {
    expect(toHex(sides[i]!.write(fromHex(payload)))).toBe(message);
    expect(toHex(sides[1 - i]!.read(fromHex(message)))).toBe(payload);
  }
  const ciphers = sides.map((each) => each.split());
  for (const [i, [payload, message]] of MESSAGES.slice(2).entries()) {
    const written = new Uint8Array(payload.length / 2 + TAG_BYTES);
    ciphers[i % 2]!.sending.encrypt(i >> 1, NO_BYTES, fromHex(payload), written, 0);
    expect(toHex(written)).toBe(message);
    expect(toHex(ciphers[1 - (i % 2)]!.receiving.decrypt(i >> 1, NO_BYTES, written)!)).toBe(
      payload,
    );
  }
});

test("another key or prologue is refused at the first message", () => {
  const first = side().write();
  expect(refusal(() => side(new Uint8Array(32)).read(first))).toBe("undecryptable");
  expect(refusal(() => side(PSK, NO_BYTES).read(first))).toBe("undecryptable");
  expect(refusal(() => side().read(first.subarray(1)))).toBe("truncated");
});

test("a public key of low order is refused", () => {
  const keyPair = () => ({ publicKey: new Uint8Array(32), dh: () => undefined });
  const responder = side();
  responder.read(new NoiseHandshake({ ...nodeNoise, keyPair }, PROLOGUE, PSK).write());
  expect(refusal(() => responder.write())).toBe("malformed");
});

test("hkdf agrees with the platform's", () => {
  const blocks = hkdf(nodeNoise, Buffer.from("salt"), PSK, Buffer.from("info"));
  expect(Buffer.concat(blocks)).toEqual(Buffer.from(hkdfSync("sha256", PSK, "salt", "info", 64)));
});
