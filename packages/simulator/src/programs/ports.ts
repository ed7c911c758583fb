/**
 * The platform of a node on a simulated host, except for its clock (process-clock.ts).
 * @module
 */
import {
  formatAddress,
  HearsayError,
  parseIp,
  splitHostPort,
} from "../../../hearsay/src/core/kernel/index.ts";
import type { Address, Rng } from "../../../hearsay/src/core/kernel/index.ts";
import type { Ports, Resolver } from "../../../hearsay/src/runtime/host/clock.ts";
import { CountedNonces, virtualAead } from "../secrets/virtual-aead.ts";
import { virtualNoise } from "../secrets/virtual-noise.ts";
import type { EventLoop } from "../world/event-loop.ts";
import type { Fleet } from "../world/fleet.ts";
import type { HostedProgram } from "./hosted-program.ts";

/**
 * @param processId a number that no other node has, because nonces must not repeat under one key
 * @param onClosed called when the node has closed its sockets
 */
export function virtualPorts(
  program: HostedProgram,
  loop: EventLoop,
  rng: Rng,
  processId: number,
  fleet: Fleet,
  onClosed: () => void,
): Omit<Ports, "clock"> {
  const nonces = new CountedNonces(processId);
  return {
    rng,
    resolver: resolverOf(fleet),
    advertisable: (bound) => bound,
    transport: (host, port, tcpOnly = false) =>
      program.transport(loop, host, port, tcpOnly, onClosed),
    snapshots: (directory) => program.disk.directory(directory, loop),
    process: (_, bound) => ({ token: `${processId}`, socket: `${program.host.index}@${bound}` }),
    aead: virtualAead,
    nonces,
    noise: virtualNoise(nonces),
    keyOfSecret,
  };
}

/**
 * Derives a key from a secret. Different secrets give different keys, but the derivation is not
 * secure.
 */
function keyOfSecret(secret: string): Uint8Array {
  const key = new Uint8Array(32);
  for (let i = 0, sum = 0; i < Math.max(secret.length, key.length); i++) {
    sum = (sum * 31 + secret.charCodeAt(i % secret.length)) % 65_521;
    key[i % key.length] = (key[i % key.length] as number) + sum;
  }
  return key;
}

const DOMAIN = ".virtual";

/** Returns a seed for a node. A name such as "1" is not a valid host, so it gets a domain. */
export function seedOf(name: string): string {
  return splitHostPort(name) === undefined ? `${name}${DOMAIN}` : name;
}

/** Creates a resolver in which the name of each node is also the name of its host. */
function resolverOf(fleet: Fleet): Resolver {
  return {
    async resolve(seed: string, defaultPort: number): Promise<readonly Address[]> {
      const { host = seed, port } = splitHostPort(seed) ?? {};
      const ip = parseIp(host);
      if (ip !== undefined) return [formatAddress(ip, port ?? defaultPort) as Address];
      const name = host.endsWith(DOMAIN) ? host.slice(0, -DOMAIN.length) : host;
      const address = (fleet.find(host) ?? fleet.find(name))?.address;
      if (address !== undefined) {
        if (port === undefined) return [address];
        return [`${address.slice(0, address.lastIndexOf(":"))}:${port}` as Address];
      }
      const message = `seed ${JSON.stringify(seed)}: no node of the virtual cluster is named ${JSON.stringify(host)}`;
      throw new HearsayError("ERR_RESOLVE", message, { option: "seeds", received: seed });
    },
  };
}
