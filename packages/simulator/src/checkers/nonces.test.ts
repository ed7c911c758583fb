/** The checker of nonces finds planted faults in the machine campaign, and raises no false alarm. */
import { afterEach, expect, test, vi } from "vitest";
import { encodeBase64, NoiseHandshake } from "../../../hearsay/src/core/codec/index.ts";
import { checkStory } from "../campaign/story.ts";
import { NodeSecrets } from "../secrets/node-secrets.ts";
import { CountedNonces } from "../secrets/virtual-aead.ts";
import { virtualNoise } from "../secrets/virtual-noise.ts";

const SCENARIO = "cluster a b c preset=local seed=1 key=k1\nrun 5s\n";
const RESTART = `${SCENARIO}kill a\nrun 1s\nrestart a\nrun 5s\n`;

afterEach(() => void vi.restoreAllMocks());

test("a correct cluster reuses no nonce across a restart", () => {
  const { violation, looks } = checkStory(RESTART);
  expect(violation).toBeUndefined();
  expect(looks["nonces"]).toBeGreaterThan(50);
});

test("nonces that start again after a restart are found", () => {
  const { write } = CountedNonces.prototype;
  const { setProtocol } = NodeSecrets.prototype;
  const started = new Set<NodeSecrets>();
  let restarted: CountedNonces | undefined;
  // The first node has the nonces of owner 0. Each start of a node sets its protocol.
  vi.spyOn(NodeSecrets.prototype, "setProtocol").mockImplementation(function (
    this: NodeSecrets,
    protocol,
  ) {
    if (started.has(this)) restarted = new CountedNonces(0);
    started.add(this);
    setProtocol.call(this, protocol);
  });
  vi.spyOn(CountedNonces.prototype, "write").mockImplementation(function (
    this: CountedNonces,
    target,
    at,
  ) {
    write.call(this, target, at);
    if (restarted !== undefined && target[at + 3] === 0) write.call(restarted, target, at);
  });
  expect(checkStory(SCENARIO).violation).toBeUndefined();
  expect(checkStory(RESTART).violation).toMatchObject({ checker: "nonces", node: "a" });
});

test("the weak hash of the simulator derives no key twice", () => {
  const noise = virtualNoise(new CountedNonces(1));
  const keys: string[] = [];
  const { cipher } = noise;
  const noting = {
    ...noise,
    cipher: (key: Uint8Array) => (keys.push(encodeBase64(key)), cipher(key)),
  };
  const [prologue, psk] = [new Uint8Array(0), new Uint8Array(32)];
  for (let i = 0; i < 2000; i++) {
    const dialer = new NoiseHandshake(noting, prologue, psk);
    const acceptor = new NoiseHandshake(noise, prologue, psk);
    acceptor.read(dialer.write());
    dialer.read(acceptor.write());
    dialer.split();
  }
  // Not even a quarter of a key repeats.
  expect(new Set(keys.map((key) => key.slice(0, 11))).size).toBe(8000);
});
