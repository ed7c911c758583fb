/** The library's own protocols keep the contract that it asks others to keep. */
import { describe, test } from "vitest";
import { isNightly } from "../../../../scripts/gate.mjs";
import {
  Averaging,
  AVERAGING_CHANNEL,
} from "../../../hearsay/src/gossip/aggregation/protocol/index.ts";
import { PUSH_SUM_CHANNEL, PushSum } from "../research/aggregation/index.ts";
import { AgreementProtocol } from "../../../hearsay/src/coordination/agreement/protocol/index.ts";
import { DirectMail, MAIL_CHANNEL } from "../../../hearsay/src/gossip/direct-mail/index.ts";
import { Flood } from "../../../hearsay/src/gossip/flood/index.ts";
import { Ordered } from "../../../hearsay/src/gossip/ordering/index.ts";
import { Plumtree } from "../../../hearsay/src/gossip/plumtree/index.ts";
import { Repaired } from "../../../hearsay/src/gossip/repair/index.ts";
import {
  RUMOR_CHANNEL,
  RumorMongering,
} from "../../../hearsay/src/gossip/rumor-mongering/index.ts";
import { Toy } from "../../../hearsay/src/core/composition/test/toy.ts";
import {
  HEARTBEAT_CHANNEL,
  HeartbeatDetection,
} from "../../../hearsay/src/gossip/detection/index.ts";
import type { JudgementEvent } from "../../../hearsay/src/gossip/detection/index.ts";
import { channel } from "../../../hearsay/src/core/kernel/index.ts";
import type {
  Channel,
  Instant,
  NodeEvent,
  PeerSampler,
} from "../../../hearsay/src/core/kernel/index.ts";
import { Channels } from "../../../hearsay/src/cluster/channels/protocol/index.ts";
import { Messaging } from "../../../hearsay/src/gossip/messaging/index.ts";
import { HyParView } from "../../../hearsay/src/gossip/hyparview/index.ts";
import { PeerSampling } from "../../../hearsay/src/gossip/peer-sampling/index.ts";
import { RandomLinks } from "../../../hearsay/src/gossip/random-links/index.ts";
import { Speakers } from "../../../hearsay/src/gossip/overlay/index.ts";
import { mapMachine } from "../../../hearsay/src/gossip/maps/protocol/index.ts";
import { Requests } from "../../../hearsay/src/cluster/requests/protocol/index.ts";
import type { TenantContext } from "../../../hearsay/src/runtime/options/tenant-context.ts";
import {
  STATE_CHANNEL,
  ThreeWayExchange,
} from "../../../hearsay/src/gossip/scuttlebutt/protocol/index.ts";
import { tenantConformance } from "./tenant.ts";
import type { TenantSubject } from "./tenant.ts";

const among = (letter: Channel, { peers, sampler }: TenantContext): PeerSampler => {
  return new Speakers(letter, peers, sampler);
};
const publish = (choice: number) => ({
  type: "publish",
  topic: "t",
  payload: new Uint8Array(choice % 900).fill(choice),
});
const links = ({ peers, sampler }: TenantContext): RandomLinks => {
  return new RandomLinks({ peers, sampler, awake: true });
};
const overlay = "randomLinks";

const SUBJECTS: Readonly<Record<string, TenantSubject>> = {
  "a toy that uses every verb": {
    make: (context) => {
      const { name, peers } = context;
      return new Toy(name, peers, among(channel("t"), context), 170, 0 as Instant);
    },
  },
  messaging: {
    make: ({ name, epoch, peers, datagramBytes }) => {
      return new Messaging({ name, epoch, peers, config: { datagramBytes } });
    },
    command: (choice) => {
      const payload = new Uint8Array(choice % 900);
      const to = "abcde"[choice % 5];
      if (choice % 2 === 0) return { type: "broadcast", payload };
      return { type: "send", id: choice, to, payload, reliable: choice % 3 === 0 };
    },
  },
  channels: {
    make: ({ peers }) => new Channels(peers),
    command: (choice) => {
      const name = `c${choice % 2}`;
      if (choice % 5 < 2) return { type: choice % 25 === 0 ? "close" : "open", name };
      if (choice % 7 === 0) return { type: "flush", id: choice, member: "abcde"[choice % 5] };
      return { type: "send", name, payload: new Uint8Array(choice % 900), isJson: false };
    },
  },
  agreement: {
    make: ({ name, peers }) => new AgreementProtocol({ name, peers, probeIntervalMs: 500 }),
    // It sends to the members that have the letter of messaging.
    companions: ({ name, epoch, peers }) => [new Messaging({ name, epoch, peers })],
    command: (choice) => {
      const ring = choice % 2 === 0 ? "all" : "majority";
      const wish = { ring, isEligible: choice % 19 !== 0, weight: 1 + (choice % 3) };
      if (choice % 5 < 2) {
        const memory = { wallMs: 1_700_000_000_000, hasDisk: false, saved: undefined };
        return { type: "open", rule: ring, isDormant: false, ...wish, ...memory };
      }
      if (choice % 23 === 0) return { type: "close", ring };
      if (choice % 17 === 0) return { type: "dismiss", id: choice, name: "e" };
      if (choice % 11 === 0) return { type: "wish", ...wish };
      const id = 1 + (choice % 9);
      if (choice % 7 === 0) return { type: "release", ring, id };
      const key = `${["job", "lock", "tick"][id % 3]}:${id}`;
      const claim = { id, key, ttlMs: id % 3 === 2 ? 2000 : 0, replaces: 0, rebalances: id > 5 };
      return { type: "claim", ring, claim };
    },
  },
  requests: {
    make: ({ name, peers }) => new Requests({ name, peers }),
    command: (choice) => {
      const value = { payload: new Uint8Array(choice % 900), isJson: false };
      if (choice % 3 === 0) return { type: "answer", handling: choice % 50, ...value };
      if (choice % 7 === 0) return { type: "part", handling: choice % 50, ...value };
      const to = "abcde"[choice % 5];
      const flags = { isStream: choice % 2 === 0, isRetry: false, timeoutMs: 1 + (choice % 3000) };
      const members = [0, 1, 2, 3, 4].map((rank) => "abcde"[(choice + rank) % 5]);
      if (choice % 11 === 0) return { type: "handler", handler: "h", isPresent: choice % 2 === 0 };
      if (choice % 13 === 0) return { type: "claim", handling: choice % 50, before: members };
      if (choice % 4 === 0) {
        const route = { to, isOwned: true, passesOn: true, line: { members, isWhole: true } };
        return {
          type: "request",
          id: choice,
          handler: "h",
          key: "k",
          ...route,
          ...value,
          ...flags,
        };
      }
      return { type: "request", id: choice, to, handler: "h", key: undefined, ...value, ...flags };
    },
  },
  state: {
    make: (context) => {
      const { name, epoch, peers, datagramBytes: packetBytes } = context;
      const sampler = among(STATE_CHANNEL, context);
      return new ThreeWayExchange({ name, epoch, peers, sampler, config: { packetBytes } });
    },
    command: (choice) => {
      const value = new Uint8Array(choice % 4 === 0 ? 5000 : choice % 50);
      return { type: "set", key: `k${choice % 7}`, value, ttlMs: choice % 3000 };
    },
    maxStateBytes: 1 << 20,
  },
  maps: {
    make: (context) => mapMachine(context, {}, context.datagramBytes),
    command: (choice) => {
      const [id, store] = [choice, "flags"];
      if (choice % 3 === 0) return { type: "open", id, store, kind: "lastWriter" };
      const mutation = { type: "set", key: `k${choice % 9}`, value: Uint8Array.of(choice) };
      return { type: "mutate", id, store, mutation, wallMs: 1_700_000_000_000 };
    },
  },
  averaging: {
    make: (context) => new Averaging({ sampler: among(AVERAGING_CHANNEL, context) }),
    command: (choice) => ({ type: "contribute", aggregate: "load", value: choice % 100 }),
  },
  "push-sum": {
    make: (context) => {
      const sampler = among(PUSH_SUM_CHANNEL, context);
      return new PushSum({ aggregate: "load", value: 7, sampler });
    },
  },
  detection: {
    make: (context) => {
      const { name, epoch, peers, datagramBytes: packetBytes } = context;
      const sampler = among(HEARTBEAT_CHANNEL, context);
      const config = { packetBytes, detector: "gems", intervalMs: 100, failMs: 1000 } as const;
      return new HeartbeatDetection({ name, epoch, peers, sampler, config });
    },
    blames: (event: NodeEvent) => {
      return event.type === "judgement" && (event as JudgementEvent).state !== "alive";
    },
  },
  "random links": { make: links },
  HyParView: {
    make: ({ name, address, peers, sampler }) => {
      return new HyParView({ self: { name, address }, peers, sampler });
    },
    command: () => ({ type: "join", contacts: [{ name: "a", address: "10.0.0.1:7946" }] }),
  },
  "peer sampling": {
    make: ({ name, address, peers }) => new PeerSampling({ self: { name, address }, peers }),
    command: () => ({ type: "join", contacts: [{ name: "a", address: "10.0.0.1:7946" }] }),
  },
  "Plumtree, repaired and in order": {
    make: (context) => {
      const { name, epoch, datagramBytes: packetBytes } = context;
      const sampler = among(channel("b"), context);
      const tree = new Plumtree({ name, epoch, overlay, config: { maxKeptBytes: 20_000 } });
      return new Ordered(new Repaired(tree, { packetBytes, sampler, maxBytes: 20_000 }));
    },
    companions: (context) => [links(context)],
    command: publish,
  },
  flooding: {
    make: ({ name, epoch }) => new Flood({ name, epoch, overlay }),
    companions: (context) => [links(context)],
    command: publish,
  },
  "rumor mongering": {
    make: (context) => {
      const { name, epoch, datagramBytes: packetBytes } = context;
      const sampler = among(RUMOR_CHANNEL, context);
      return new RumorMongering({ name, epoch, sampler, config: { packetBytes } });
    },
    command: publish,
    // It levels off at 350 KB, however many messages come.
    maxStateBytes: 1 << 19,
  },
  "direct mail": {
    make: (context) => {
      const { name, epoch, datagramBytes: packetBytes } = context;
      const sampler = among(MAIL_CHANNEL, context);
      return new DirectMail({ name, epoch, sampler, config: { packetBytes } });
    },
    command: publish,
  },
};

/** For protocols that a node runs only on request, the gate leaves the longest rules to the nightly run. */
const ON_REQUEST = /toy|push-sum|detection|HyParView|peer sampling|flooding|rumor|direct mail/u;
const LONGEST = /is bounded|at any point|before the deadline|restored tenant|damaged/u;

describe.each(Object.entries(SUBJECTS))("%s", (protocol, subject) => {
  const cases = tenantConformance(subject).filter(({ name }) => {
    // These have no letter of their own: none is left.
    if (["channels", "agreement"].includes(protocol) && name.includes("channel letter"))
      return false;
    return isNightly || !ON_REQUEST.test(protocol) || !LONGEST.test(name);
  });
  test.each(cases)("$name", ({ run }) => run());
});
