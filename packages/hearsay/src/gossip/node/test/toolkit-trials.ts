/** Every exported protocol, with a job that shows whether it works on nodes named `n0`, `n1`, … */
import { Averaging, PushSum } from "../../../entry/aggregation.ts";
import { AntiEntropy, KeyedComparison, KeyedStore } from "../../../entry/anti-entropy.ts";
import * as broadcast from "../../../entry/broadcast.ts";
import { text } from "../../../entry/codec.ts";
import { HeartbeatDetection } from "../../../entry/detection.ts";
import type { TenantContext } from "../../../entry/gossip.ts";
import { NO_PEER } from "../../../entry/kernel.ts";
import type { Command, Incarnation, NodeEvent, PeerId, Tenant } from "../../../entry/kernel.ts";
import { Membership } from "../../../entry/membership.ts";
import { Messaging } from "../../../entry/messaging.ts";
import { HyParView, PeerSampling, RandomLinks } from "../../../entry/overlay.ts";
import { Requests } from "../../../entry/requests.ts";
import { ThreeWayExchange } from "../../../entry/state.ts";

/** A protocol on one node: its commands, and whether it has done its job after them. */
export interface Trial {
  readonly tenant: Tenant;
  readonly commands?: readonly (Command & Record<string, unknown>)[];
  /** Answers an event of the protocol. */
  readonly reply?: (event: NodeEvent) => Command | undefined;
  readonly works: (events: readonly NodeEvent[], self: string) => boolean;
}
export type MakeTrial = (context: TenantContext, earlier: readonly TenantContext[]) => Trial;

/** More nodes than a view holds. */
export const SIZE = 10;
export const PUBLISH = { type: "publish", topic: "news", payload: Uint8Array.of(1) } as const;
/** With fewer copies, a rumor may miss a node by design. */
const RUMOR = { k: 12 };
const BRANCHES = new WeakMap<TenantContext, PeerId[]>();

function publishing(tenant: Tenant): Trial {
  return { tenant, commands: [PUBLISH], works: fromAllOthers("delivered", "origin") };
}

/** Whether events of this type have a distinct value in a field for each other node. */
function fromAllOthers(type: string, field: string): Trial["works"] {
  return (events, self) => {
    const found = events.filter((event) => event.type === type);
    return new Set([self, ...found.map((event) => Reflect.get(event, field))]).size === SIZE;
  };
}

const othersOf = (name: string): string[] =>
  Array.from({ length: SIZE }, (_, i) => `n${i}`).filter((other) => other !== name);

function join(earlier: readonly TenantContext[]) {
  const contacts = earlier.slice(0, 1).map(({ name, address }) => ({ name, address }));
  return [{ type: "join", id: 1, contacts, addresses: contacts.map(({ address }) => address) }];
}

const isMeanIndex = (mean = NaN) => Math.abs(mean - (SIZE - 1) / 2) < 0.01;

export const TRIALS: Record<string, MakeTrial> = {
  AntiEntropy(context) {
    const store = new KeyedStore({ replica: context.name, value: text });
    const make = () => ({ store, comparison: new KeyedComparison(store) });
    const mutation = { type: "set", key: context.name, value: "" };
    return {
      tenant: new AntiEntropy({ ...context, make }),
      commands: [
        { type: "open", id: 1, store: "s", kind: "keyed" },
        { type: "mutate", id: 2, store: "s", mutation, wallMs: 1000 * context.epoch },
      ],
      works: () => [...store.entries()].length === SIZE,
    };
  },
  Averaging(context, { length: value }) {
    const tenant = new Averaging(context);
    const commands = [{ type: "contribute", aggregate: "a", value }];
    return { tenant, commands, works: () => isMeanIndex(tenant.result("a", context.now)?.mean) };
  },
  PushSum({ sampler }, { length: value }) {
    const tenant = new PushSum({ aggregate: "a", value, sampler, config: { cycles: 1000 } });
    return { tenant, works: () => isMeanIndex(tenant.mass.sum / tenant.mass.weight) };
  },
  Membership(context, earlier) {
    const tenant = new Membership({ ...context, firstIncarnation: 1 as Incarnation });
    return { tenant, commands: join(earlier), works: () => tenant.aliveCount === SIZE };
  },
  HyParView({ name, address, peers }, earlier) {
    const tenant = new HyParView({ self: { name, address }, peers });
    return { tenant, commands: join(earlier), works: () => tenant.active.size > 1 };
  },
  PeerSampling({ name, address, peers }, earlier) {
    const tenant = new PeerSampling({
      self: { name, address },
      peers,
      config: { intervalMs: 1000 },
    });
    return { tenant, commands: join(earlier), works: () => tenant.size === SIZE - 1 };
  },
  RandomLinks(context) {
    const tenant = new RandomLinks({ ...context, awake: true });
    return { tenant, works: () => tenant.neighbours.size > 1 };
  },
  SpanningTree(context, earlier) {
    // A chain, which each node extends.
    const branches = earlier
      .slice(-1)
      .map(({ name, address }) => context.peers.intern(name, address));
    const parent = earlier.at(-1);
    if (parent) BRANCHES.get(parent)?.push(parent.peers.intern(context.name, context.address));
    BRANCHES.set(context, branches);
    return publishing(new broadcast.SpanningTree({ ...context, branches }));
  },
  Flood: (context) => publishing(new broadcast.Flood(context)),
  Plumtree: (context) => publishing(new broadcast.Plumtree(context)),
  RumorMongering: (context) =>
    publishing(new broadcast.RumorMongering({ ...context, config: RUMOR })),
  LargeRumors: (context) => publishing(new broadcast.LargeRumors({ ...context, config: RUMOR })),
  Repaired: (context) =>
    publishing(new broadcast.Repaired(new broadcast.Flood(context), { sampler: context.sampler })),
  Ordered: (context) => publishing(new broadcast.Ordered(new broadcast.Flood(context))),
  NamedSenders: (context) =>
    publishing(new broadcast.NamedSenders(new broadcast.Flood(context), context)),
  DirectMail: (context) => publishing(new broadcast.DirectMail(context)),
  Coordinated(context, [first]) {
    const coordinator = first ? context.peers.intern(first.name, first.address) : NO_PEER;
    return publishing(new broadcast.Coordinated({ ...context, coordinator }));
  },
  HeartbeatDetection(context) {
    const tenant = new HeartbeatDetection(context);
    const beats = (name: string) => (tenant.judgement(name, context.now)?.heartbeat ?? 0) > 3;
    return { tenant, works: () => othersOf(context.name).every(beats) };
  },
  Messaging(context) {
    const { payload } = PUBLISH;
    const sends = othersOf(context.name).flatMap((to, i) =>
      [false, true].map((reliable) => ({
        type: "send",
        id: 2 * i + 1 + Number(reliable),
        to,
        payload,
        reliable,
      })),
    );
    const carried = (events: readonly NodeEvent[], carrier: string) =>
      events.filter((event) => Reflect.get(event, "carrier") === carrier);
    return {
      tenant: new Messaging(context),
      commands: [...sends, { type: "broadcast", payload }],
      works: (events, self) =>
        ["datagram", "stream", "broadcast"].every((carrier) =>
          fromAllOthers("message", "from")(carried(events, carrier), self),
        ),
    };
  },
  Requests(context) {
    const value = { payload: PUBLISH.payload, isJson: false };
    return {
      tenant: new Requests(context),
      commands: [
        { type: "handler", handler: "h", isPresent: true },
        ...othersOf(context.name).map((to, i) => ({
          type: "request",
          id: i + 1,
          to,
          handler: "h",
          payload: value.payload,
          isJson: false,
          isStream: false,
          isRetry: false,
          timeoutMs: 5000,
        })),
      ],
      reply: (event) =>
        event.type === "requestReceived"
          ? { type: "answer", handling: Reflect.get(event, "handling"), ...value }
          : undefined,
      works: fromAllOthers("requestAnswered", "id"),
    };
  },
  ThreeWayExchange: (context) => ({
    tenant: new ThreeWayExchange(context),
    commands: [{ type: "set", key: "k", value: PUBLISH.payload, ttlMs: 0 }],
    works: fromAllOthers("stateChanged", "owner"),
  }),
};
