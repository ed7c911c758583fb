/**
 * Parses scenario commands. In these examples, `·` separates commands, and a range such as
 * `n1..n32` can replace a list of names.
 *
 *     cluster a b c preset=tiny seed=7 latency=1..10ms loss=5%
 *     add d at 10.0.0.9:7946 · join d a · leave d · tags d role=db · kill d · restart d with memory
 *     keys a b install k2 · keys a use k2 · keys a remove k1 · keys x only k9
 *     label x dc2 · version d 4
 *     pause d for 30s · resume d · slow d 100ms · clock d +1h · drift d 2% · nat d
 *     partition a b | c d · bridge a b | c | d e · ring a b c d · isolate a · cut a -> b · repair
 *     loss 10% · latency a -> b 50ms · jitter 50ms · bandwidth 1mbit · mtu a -> b 1200
 *     duplicate 5% · replay 10% · corrupt 2% · line a 512kbit queue 400ms
 *     silence a · blackhole a 1400 · flap a for 10s every 20s · stall a for 500ms every 1s
 *     vanish d · proxy d down 2s · pause d with full-queue · reject reset a · reject icmp
 *     clog a -> b for 2s · unclog · block udp · unblock · renew · calm
 *     run 1500ms · run until agreed max 10s · run until agreed among a b max 10s
 *     publish a · set a x=1 · delete a x · tell a
 *     members a · agree · counts · topics · maps · state · judgements · aggregates
 *
 * @module
 */
import type { DetectorName } from "../../../hearsay/src/gossip/detection/index.ts";
import { DETECTORS } from "../hosted/detectors.ts";
import { MAP_KINDS } from "../hosted/map-kinds.ts";
import type {
  ClusterCommand,
  LinkCommand,
  NodeCommand,
  ScenarioCommand,
  TimeCommand,
} from "./scenario-command.ts";
import { isCycle } from "../time/cycle.ts";
import { MAX_DRIFT } from "../world/host-clock.ts";
import type { Memory } from "../world/node-spec.ts";
import type { Protocol } from "../network/place.ts";
import type { ScenarioLine } from "./scenario-text.ts";
import { LATEST_PROTOCOL } from "../../../hearsay/src/gossip/swim/index.ts";
import { Tokens } from "./scenario-tokens.ts";
import { TOPIC_PROTOCOLS } from "../hosted/topic-tenants.ts";
import type { TopicProtocol } from "../hosted/topic-tenants.ts";

/** The latency within one region. It varies enough for datagrams to be reordered. */
const DEFAULT_LATENCY = "1..10ms";

/**
 * The maximum time per input in the command `slow`. A longer time is rejected, because such a
 * process is in effect paused.
 */
const MAX_WORK_MS = 60_000;

const MEMORIES: ReadonlyMap<string | undefined, Memory> = new Map([
  [undefined, "none"],
  ["memory", "whole"],
  ["old-memory", "old"],
  ["torn-memory", "torn"],
]);
/** The keywords that can follow the node names in the command `keys`. */
const KEY_ACTS: ReadonlySet<string> = new Set(["install", "use", "remove", "only"]);

/** The first words of all commands. */
export const VERBS: readonly string[] = (
  "add aggregates agree bandwidth blackhole block bridge calm clock clog cluster corrupt counts cut delete drift duplicate flap isolate " +
  "jitter join judgements keys kill label latency leave line loss maps members mtu nat partition pause proxy publish reject renew repair " +
  "replay restart resume ring run set silence slow stall state tags tell topics unblock unclog vanish version"
).split(" ");

/** @throws ScenarioError */
export function parseCommand(line: ScenarioLine): ScenarioCommand {
  const tokens: Tokens = new Tokens(line);
  const { verb, all } = tokens;
  switch (verb) {
    case "cluster":
      return cluster(tokens);
    case "partition":
      return { type: verb, groups: tokens.groups("partition a b | c d") };
    case "bridge":
      return { type: verb, groups: tokens.groups("bridge a b | c | d e") };
    case "ring": {
      const names = tokens.names(all);
      tokens.expect(names.length > 2, "three nodes or more, such as ring a b c d");
      return { type: verb, names };
    }
    case "isolate":
      return { type: verb, names: tokens.names(all) };
    case "cut": {
      const place = tokens.place(all);
      tokens.expect(place.kind === "way", "cut a -> b");
      return { type: verb, place };
    }
    case "repair":
      return { type: verb, place: tokens.place(all) };
    case "run":
      return run(tokens);
    case "members":
      return { type: verb, name: tokens.name(all, "members a") };
    case "agree":
    case "counts":
    case "topics":
    case "maps":
    case "state":
    case "judgements":
    case "aggregates":
    case "calm":
    case "renew":
      tokens.expect(all.length === 0, `${verb} alone`);
      return { type: verb };
    case "crowd":
      throw tokens.error(
        "crowd must be the first command of its own scenario; run that scenario with hearsay sim run",
      );
    default: {
      const command = nodeCommand(tokens) ?? linkCommand(tokens);
      if (command !== undefined) return command;
      const known = VERBS.join(", ");
      throw tokens.error(`there is no command ${JSON.stringify(verb)}, expected one of ${known}`);
    }
  }
}

function cluster(tokens: Tokens): ClusterCommand {
  const names = tokens.names(tokens.all.filter((word) => !word.includes("=")));
  const options = tokens.settings(tokens.all.filter((word) => word.includes("=")));
  const take = (key: string, otherwise: string): string => {
    const value = options.get(key) ?? otherwise;
    options.delete(key);
    return value;
  };
  const seed = Number(take("seed", "1"));
  tokens.expect(Number.isInteger(seed) && seed >= 0, "a whole number as seed");
  // A setting must be a single token, so colons separate its parts: latency=lognormal:20ms:0.8.
  const latencyMs = tokens.latency(take("latency", DEFAULT_LATENCY).split(":"));
  const loss = tokens.share(take("loss", "0%"));
  const seedNames = take("seeds", "");
  const seeds = seedNames === "" ? [] : tokens.names(seedNames.split(","));
  for (const name of seeds) tokens.expect(names.includes(name), "seeds among the named nodes");
  const [key, label, topics] = [take("key", ""), take("label", ""), take("topics", "")];
  const protocols = [...TOPIC_PROTOCOLS].join(" or ");
  tokens.expect(topics === "" || TOPIC_PROTOCOLS.has(topics), `topics=${protocols}`);
  const [maps, state] = [take("maps", "off"), take("state", "off")];
  const mapKinds = ["off", ...MAP_KINDS.keys()].join(" or ");
  tokens.expect(maps === "off" || MAP_KINDS.has(maps), `maps=${mapKinds}`);
  const mapKind = MAP_KINDS.get(maps);
  tokens.expect(state === "on" || state === "off", "state=on or state=off");
  const detector = take("detector", "");
  const detectors = [...DETECTORS].join(" or ");
  tokens.expect(detector === "" || DETECTORS.has(detector), `detector=${detectors}`);
  const aggregates = take("aggregates", "off");
  tokens.expect(aggregates === "on" || aggregates === "off", "aggregates=on or aggregates=off");
  const degradation = take("degradation", "off");
  tokens.expect(degradation === "on" || degradation === "off", "degradation=on or degradation=off");
  const more = {
    ...(key !== "" && { key }),
    ...(label !== "" && { label }),
    ...(topics !== "" && { topics: topics as TopicProtocol }),
    ...(mapKind !== undefined && { maps: mapKind }),
    ...(state === "on" && { state: true }),
    ...(detector !== "" && { detector: detector as DetectorName }),
    ...(aggregates === "on" && { aggregates: true }),
    ...(degradation === "on" && { degradation: true }),
  };
  return { type: "cluster", names, seed, latencyMs, loss, seeds, ...more, options };
}

function nodeCommand(tokens: Tokens): NodeCommand | undefined {
  const { verb, all } = tokens;
  switch (verb) {
    case "leave":
    case "kill":
    case "vanish":
    case "resume":
    case "publish":
    case "tell":
      return { type: verb, names: tokens.names(all) };
    case "add": {
      const [withoutAt, at] = tokens.clause(all, "at");
      const [rest, as] = tokens.clause(withoutAt, "as");
      const names = tokens.names(rest);
      tokens.expect(names.length === 1 || (at ?? as) === undefined, "one node at an address");
      if (as !== undefined) tokens.names([as]);
      return { type: verb, names, at: at === undefined ? undefined : tokens.address(at), as };
    }
    case "restart": {
      const [withoutMemory, kept] = tokens.clause(all, "with");
      const memory = MEMORIES.get(kept);
      tokens.expect(memory !== undefined, "restart a with memory, old-memory or torn-memory");
      const [rest, at] = tokens.clause(withoutMemory, "at");
      const names = tokens.names(rest);
      tokens.expect(names.length === 1 || at === undefined, "one node at an address");
      const address = at === undefined ? undefined : tokens.address(at);
      return { type: verb, names, at: address, memory };
    }
    case "join": {
      const via = all.indexOf("via");
      const at = via < 0 ? 1 : via;
      tokens.expect(all.length > 1, "join d a, or join d e via a b");
      const names = tokens.names(all.slice(0, at));
      return { type: verb, names, via: tokens.names(all.slice(via < 0 ? 1 : via + 1)) };
    }
    case "set": {
      const name = tokens.name(all.slice(0, 1), "set d x=1");
      tokens.expect(all.length > 1, "set d x=1");
      return { type: verb, name, entries: tokens.settings(all.slice(1)) };
    }
    case "delete": {
      const name = tokens.name(all.slice(0, 1), "delete d x");
      tokens.expect(all.length > 1, "delete d x");
      return { type: verb, name, keys: all.slice(1) };
    }
    case "tags": {
      const name = tokens.name(all.slice(0, 1), "tags d role=db");
      return { type: verb, name, tags: tokens.settings(all.slice(1)) };
    }
    case "pause": {
      const isFull = all.at(-2) === "with" && all.at(-1) === "full-queue";
      const [rest, time] = tokens.clause(isFull ? all.slice(0, -2) : all, "for");
      const forMs = optionalDuration(tokens, time);
      return {
        type: verb,
        names: tokens.names(rest),
        forMs,
        ...(isFull && { fullAcceptQueue: true }),
      };
    }
    case "proxy": {
      const [rest, time] = tokens.clause(all, "down");
      tokens.expect(time !== undefined, "proxy a down 2s");
      return { type: verb, names: tokens.names(rest), forMs: tokens.duration(time) };
    }
    case "slow": {
      const ms = tokens.duration(all.at(-1));
      tokens.expect(ms <= MAX_WORK_MS, "at most 60s for each input");
      return { type: verb, names: tokens.names(all.slice(0, -1)), ms };
    }
    case "stall":
      if (all.at(-1) === "off") {
        return { type: verb, names: tokens.names(all.slice(0, -1)), forMs: 0, everyMs: 0 };
      }
      return { type: verb, ...cycle(tokens), names: tokens.names(all.slice(0, -4)) };
    case "clock": {
      const ms = tokens.signedDuration(all.at(-1));
      return { type: verb, names: tokens.names(all.slice(0, -1)), ms };
    }
    case "drift": {
      const share = tokens.signedShare(all.at(-1) ?? "", MAX_DRIFT);
      return { type: verb, names: tokens.names(all.slice(0, -1)), share };
    }
    case "nat":
      return nat(tokens);
    case "keys":
      return keys(tokens);
    case "label":
      tokens.expect(all.length > 1, "label d dc2, or label d none");
      return { type: verb, names: tokens.names(all.slice(0, -1)), label: noneOr(all.at(-1)) };
    case "version":
      return { type: verb, names: tokens.names(all.slice(0, -1)), protocol: versionIn(tokens) };
    default:
      return undefined;
  }
}

function keys(tokens: Tokens): NodeCommand {
  const { all } = tokens;
  const at = all.findIndex((word) => KEY_ACTS.has(word));
  tokens.expect(at > 0, "keys a b install k2, use k2, remove k1, only k2 k1, or only none");
  const names = tokens.names(all.slice(0, at));
  const act = all[at] as "install" | "use" | "remove" | "only";
  const listed = all.slice(at + 1);
  const isNone = act === "only" && listed.length === 1 && listed[0] === "none";
  if (act === "only") {
    tokens.expect(listed.length > 0, "keys a only k2 k1, or keys a only none");
    return { type: "keys", act, names, keys: isNone ? [] : tokens.names(listed) };
  }
  const [key] = listed;
  tokens.expect(key !== undefined && listed.length === 1, `one key, as in keys a ${act} k2`);
  return { type: "keys", act, names, keys: [key] };
}

function noneOr(word = ""): string {
  return word === "none" ? "" : word;
}

function versionIn(tokens: Tokens): number {
  const version = Number(tokens.all.at(-1));
  const isVersion = Number.isInteger(version) && version >= 1 && version <= LATEST_PROTOCOL;
  tokens.expect(isVersion, `a version of 1..${LATEST_PROTOCOL}, such as version d 4`);
  return version;
}

function nat(tokens: Tokens): NodeCommand {
  const { all } = tokens;
  if (all.at(-1) === "off") {
    return { type: "nat", names: tokens.names(all.slice(0, -1)), at: undefined, on: false };
  }
  const [rest, at] = tokens.clause(all, "at");
  const names = tokens.names(rest);
  tokens.expect(names.length === 1 || at === undefined, "one node at an address");
  return { type: "nat", names, at: at === undefined ? undefined : tokens.address(at), on: true };
}

function linkCommand(tokens: Tokens): LinkCommand | undefined {
  const { verb, all } = tokens;
  switch (verb) {
    case "loss":
      return { type: verb, loss: tokens.share(all.at(-1)), place: tokens.place(all.slice(0, -1)) };
    case "latency": {
      const at = all.length - tokens.latencyTokens(all);
      const latencyMs = tokens.latency(all.slice(at));
      return { type: verb, latencyMs, place: tokens.place(all.slice(0, at)) };
    }
    case "jitter":
      tokens.expect(all.length === 1, "jitter 50ms");
      return { type: verb, ms: tokens.duration(all[0]) };
    case "bandwidth": {
      const bitsPerSecond = tokens.bandwidth(all.at(-1));
      return { type: verb, bitsPerSecond, place: tokens.place(all.slice(0, -1)) };
    }
    case "line":
      return sharedLine(tokens);
    case "flap":
      return { type: verb, ...cycle(tokens), place: tokens.place(all.slice(0, -4)) };
    case "mtu":
    case "blackhole":
      return { type: verb, bytes: tokens.mtu(all.at(-1)), place: tokens.place(all.slice(0, -1)) };
    case "duplicate":
    case "replay":
    case "corrupt":
      tokens.expect(all.length === 1, `${verb} 5%`);
      return { type: verb, share: tokens.share(all[0]) };
    case "clog": {
      const [rest, time] = tokens.clause(all, "for");
      return { type: verb, place: tokens.place(rest), forMs: optionalDuration(tokens, time) };
    }
    case "unclog":
    case "silence":
      return { type: verb, place: tokens.place(all) };
    case "block":
      return { type: verb, protocol: protocol(tokens), place: tokens.place(all.slice(1)) };
    case "reject": {
      const [answer, ...place] = all;
      tokens.expect(answer === "reset" || answer === "icmp", "reject reset or reject icmp");
      return { type: verb, answer, place: tokens.place(place) };
    }
    case "unblock":
      if (all.length === 0) return { type: verb, protocol: undefined, place: tokens.place([]) };
      return { type: verb, protocol: protocol(tokens), place: tokens.place(all.slice(1)) };
    default:
      return undefined;
  }
}

function sharedLine(tokens: Tokens): LinkCommand {
  const [rest, queue] = tokens.clause(tokens.all, "queue");
  const isWellFormed = rest.length >= 2 && (queue === undefined || rest.at(-1) !== "off");
  tokens.expect(isWellFormed, "line a 512kbit, line a 512kbit queue 400ms, or line a off");
  return {
    type: "line",
    names: tokens.names(rest.slice(0, -1)),
    bitsPerSecond: tokens.bandwidth(rest.at(-1)),
    queueMs: optionalDuration(tokens, queue),
  };
}

/** Reads the last four tokens: `for 10s every 20s`. */
function cycle(tokens: Tokens): { forMs: number; everyMs: number } {
  const { verb, all } = tokens;
  tokens.expect(all.at(-4) === "for" && all.at(-2) === "every", `${verb} a for 1s every 2s`);
  const [forMs, everyMs] = [tokens.duration(all.at(-3)), tokens.duration(all.at(-1))];
  tokens.expect(isCycle(forMs, everyMs), "a time of at least 1ms, and a longer period");
  return { forMs, everyMs };
}

function protocol(tokens: Tokens): Protocol {
  const [first] = tokens.all;
  tokens.expect(first === "udp" || first === "tcp", `${tokens.verb} udp or ${tokens.verb} tcp`);
  return first;
}

function run(tokens: Tokens): TimeCommand {
  const [first, second, third] = tokens.all;
  if (first === "until") {
    const { all } = tokens;
    const isAmong = third === "among" && all.length > 5;
    const isAsked = second === "agreed" && all.at(-2) === "max" && (all.length === 4 || isAmong);
    tokens.expect(isAsked, "run until agreed max 10s, or run until agreed among a b max 10s");
    const among = isAmong ? tokens.names(all.slice(3, -2)) : undefined;
    return { type: "runUntilAgreed", maxMs: tokens.duration(all.at(-1)), among };
  }
  tokens.expect(tokens.all.length === 1, "run 1500ms");
  return { type: "run", ms: tokens.duration(first) };
}

function optionalDuration(tokens: Tokens, text: string | undefined): number | undefined {
  return text === undefined ? undefined : tokens.duration(text);
}
