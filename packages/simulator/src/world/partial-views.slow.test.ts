/** Broadcasts without membership, on the wire. Each node has its own table of peers. */
import { describe, expect, test } from "vitest";
import { sized } from "../../../../scripts/gate.mjs";
import { maxLinkedPayload, nameOfOrigin } from "../../../hearsay/src/gossip/broadcast/index.ts";
import type { Delivered } from "../../../hearsay/src/gossip/broadcast/index.ts";
import { partialViewTenants } from "../test/partial-views.ts";
import type { Protocol } from "../test/partial-views.ts";
import { rngOfSeed } from "../time/seed.ts";
import { World } from "./world.ts";

class Scene {
  readonly world: World;
  readonly names: string[] = [];
  readonly #protocol: Protocol;
  readonly #rng = rngOfSeed(1);
  readonly #delivered = new Map<string, string[]>();

  constructor(protocol: Protocol, size: number) {
    this.#protocol = protocol;
    this.world = new World({
      seed: 1,
      wire: "bytes",
      peers: "each",
      keepEvents: false,
      network: { latencyMs: [1, 10] },
      onEvent: ({ node, event }) => {
        if (event.type !== "delivered") return;
        const { origin, payload } = event as Delivered;
        this.#delivered.get(node)?.push(`${nameOfOrigin(origin)} ${payload.length}`);
      },
    });
    for (let i = 0; i < size; i++) this.add(`n${i}`);
    this.world.run(2000);
  }

  add(name: string): void {
    this.names.push(name);
    this.#delivered.set(name, []);
    this.world.add(name, {
      tenants: ({ address, peers }) =>
        partialViewTenants(this.#protocol, { name, address }, peers, this.#rng),
    });
    this.join(name);
  }

  join(name: string): void {
    const join = { type: "join", contacts: [{ address: this.world.addressOf("n0") }] };
    this.world.command(name, this.#protocol === "plumtree" ? "hyparview" : "peerSampling", join);
  }

  publish(name: string, bytes: number): string {
    const publish = { type: "publish", topic: "t".repeat(128), payload: new Uint8Array(bytes) };
    this.world.command(name, this.#protocol === "plumtree" ? "plumtree" : "rumor", publish);
    return `${name} ${bytes}`;
  }

  /** The nodes that have not delivered exactly these messages in time. */
  lacking(messages: readonly string[], withinMs: number, names = this.names): string[] {
    const wanted = messages.toSorted().join();
    const lacks = (name: string): boolean =>
      this.#delivered.get(name)?.toSorted().join() !== wanted;
    for (let ms = 0; ms < withinMs && names.some(lacks); ms += 100) this.world.run(100);
    return names.filter(lacks);
  }
}

describe.each(["plumtree", "push", "pull", "pushpull"] as const)("%s", (protocol) => {
  test("payloads up to the limit arrive before the repair would send them", () => {
    const scene = new Scene(protocol, 6);
    const sizes = [0, 1, 440, 441, 2000, 100_000, maxLinkedPayload()];
    const sent = sizes.map((bytes) => scene.publish("n1", bytes));
    scene.world.run(200);
    scene.world.renew(structuredClone);
    expect(scene.lacking(sent, 1800)).toEqual([]);
  });

  test("a node that joins later gets what a lone node has published", () => {
    const scene = new Scene(protocol, 1);
    const sent = [scene.publish("n0", 4096)];
    scene.world.run(30_000);
    scene.add("late");
    expect(scene.lacking(sent, 10_000)).toEqual([]);
  });

  test("a publisher that restarts at once loses no message", () => {
    const scene = new Scene(protocol, 4);
    const sent: string[] = [];
    for (let run = 1; run <= 4; run++) {
      sent.push(scene.publish("n1", run));
      expect(scene.lacking(sent, 10_000, ["n0", "n2", "n3"])).toEqual([]);
      scene.world.crash("n1");
      scene.world.restart("n1");
      scene.join("n1");
    }
  });
});

test.each(sized<Protocol[]>(["pull"], ["plumtree", "push", "pull", "pushpull"]))(
  "%s reaches more nodes than a view holds",
  (protocol) => {
    const scene = new Scene(protocol, sized(40, 100));
    const sent = scene.names.slice(0, sized(2, 20)).map((name) => scene.publish(name, 4096));
    expect(scene.lacking(sent, 30_000)).toEqual([]);
    for (const name of scene.names)
      expect(scene.world.stats(name).drops["stranger"]).toBeUndefined();
  },
);
