/**
 * Scenarios written as code. Each command of a scenario file is a method.
 *
 *     const { text, cluster } = scenario()
 *       .cluster("a b c d e", { preset: "local", seed: 7 })
 *       .partition("a b", "c d e")
 *       .run("20s")
 *       .repair()
 *       .runUntilAgreed("30s")
 *       .play();
 *
 * Names, places, durations and fractions can be written as in the files (`"n1..n8"`, `"a -> b"`,
 * `"2s"`, `"5%"`). A duration can also be a number of milliseconds, and a fraction a number in
 * `0..1`. `String(scenario)` returns the text of the file, without results.
 * @module
 */
import type { Address } from "../../../hearsay/src/core/kernel/index.ts";
import type { Cluster } from "../cluster/cluster.ts";
import type { Latency } from "../network/distributions.ts";
import type { Protocol, Rejection } from "../network/place.ts";
import { fillsAcceptQueue } from "../world/pause-options.ts";
import type { PauseOptions } from "../world/pause-options.ts";
import { optionNames } from "../option-tables.ts";
import { forTime, jumpText, namesText, shareWord, timeText } from "./scenario-arguments.ts";
import type { Names, Share, Time } from "./scenario-arguments.ts";
import type { ScenarioCommand } from "./scenario-command.ts";
import { parseCommand } from "./scenario-parser.ts";
import { bandwidthText, commandText, latencyTokens, mtuText } from "./scenario-print.ts";
import { runBlocks, ScenarioRunner } from "./scenario-runner.ts";
import type { ScenarioOptions } from "./scenario-runner.ts";
import { blocksOf, formatScenario, ScenarioError } from "./scenario-text.ts";
import type { ScenarioLine } from "./scenario-text.ts";

/** Options of `cluster`. Any option that is not listed here is a membership option. */
export interface ClusterSettings {
  readonly seed?: number;
  readonly latency?: Latency;
  readonly loss?: Share;
  readonly seeds?: Names;
  readonly [option: string]: unknown;
}

const ADD_OPTIONS = optionNames({ at: "an address", as: "a name" });
const RESTART_OPTIONS = optionNames({ at: "an address", memory: "true, false, old or torn" });

/** The result of a scenario. */
export interface ScenarioStory {
  /** The scenario with each result below its command, as in a scenario file. */
  readonly text: string;
  /** The result lines, without the commands. */
  readonly said: readonly string[];
  readonly cluster: Cluster;
}

/** Creates a scenario. Its first command must be `cluster`. */
export function scenario(): Scenario {
  return new Scenario();
}

/** Builds a scenario in code, with the commands of scenario files. */
export class Scenario {
  readonly #lines: ScenarioLine[] = [];
  readonly #commands: ScenarioCommand[] = [];

  /** All commands that have been added so far. */
  get commands(): readonly ScenarioCommand[] {
    return this.#commands;
  }

  /** Adds a comment to the text. */
  note(remark: string): this {
    const texts = remark.split("\n").map((line) => `# ${line}`);
    for (const text of texts) this.#lines.push({ number: this.#lines.length + 1, text });
    return this;
  }

  /**
   * Adds a command, written as a line of a scenario file.
   * @throws ScenarioError
   */
  command(text: string): this {
    const number = this.#lines.length + 1;
    const command = parseCommand({ number, text });
    this.#commands.push(command);
    this.#lines.push({ number, text: commandText(command) });
    return this;
  }

  /** Starts nodes that are members of one cluster. */
  cluster(names: Names, settings: ClusterSettings = {}): this {
    const { latency, loss, seeds, ...rest } = settings;
    return this.#append("cluster", namesText(names), [
      ...Object.entries(rest).map(([key, value]) => `${key}=${String(value)}`),
      latency === undefined ? "" : `latency=${latencyTokens(latency).join(":")}`,
      loss === undefined ? "" : `loss=${shareWord(loss)}`,
      seeds === undefined ? "" : `seeds=${namesText(seeds).split(/\s+/).join(",")}`,
    ]);
  }

  /**
   * Adds nodes that have not joined yet. A single node can be given an address, or the name of
   * another node.
   */
  add(names: Names, options: { readonly at?: Address | string; readonly as?: string } = {}): this {
    ADD_OPTIONS.resolve(options);
    const { at, as } = options;
    return this.#append("add", namesText(names), as && `as ${as}`, at && `at ${at}`);
  }

  /** Makes nodes join other nodes. */
  join(names: Names, via: Names): this {
    return this.#append("join", namesText(names), "via", namesText(via));
  }

  /** Makes nodes leave. */
  leave(names: Names): this {
    return this.#append("leave", namesText(names));
  }

  /** Changes tags of a node. */
  tags(name: string, tags: Readonly<Record<string, string>>): this {
    const settings = Object.entries(tags).map(([key, value]) => `${key}=${value}`);
    return this.#append("tags", name, settings);
  }

  /** Kills nodes. */
  kill(names: Names): this {
    return this.#append("kill", namesText(names));
  }

  /** Kills nodes and removes their addresses, as the end of a container does. */
  vanish(names: Names): this {
    return this.#append("vanish", namesText(names));
  }

  /** Restarts a TCP proxy in front of each node, which refuses dials for the given time. */
  proxy(names: Names, time: Time): this {
    return this.#append("proxy", namesText(names), "down", timeText(time));
  }

  /** Restarts killed nodes, with or without the data that their application stored. */
  restart(
    names: Names,
    options: { readonly at?: Address | string; readonly memory?: boolean | "old" | "torn" } = {},
  ): this {
    RESTART_OPTIONS.resolve(options);
    const { at, memory = false } = options;
    const kept = memory === true ? "with memory" : memory && `with ${memory}-memory`;
    return this.#append("restart", namesText(names), at && `at ${at}`, kept);
  }

  /**
   * Performs one step of a key rotation, such as `keys("a b", "install", "k2")`, or replaces all
   * keys of the nodes.
   */
  keys(names: Names, act: "install" | "use" | "remove" | "only", keys: Names): this {
    return this.#append("keys", namesText(names), act, namesText(keys) || "none");
  }

  /** Sets the label. `""` removes it. */
  label(names: Names, label: string): this {
    return this.#append("label", namesText(names), label || "none");
  }

  /** Sets the version of memberlist's protocol that the nodes use from their next start. */
  version(names: Names, protocol: number): this {
    return this.#append("version", namesText(names), String(protocol));
  }

  /** Pauses nodes for the given time, or until `resume`. */
  pause(names: Names, time?: Time, options: PauseOptions = {}): this {
    const queue = fillsAcceptQueue(options) ? "with full-queue" : undefined;
    return this.#append("pause", namesText(names), forTime(time), queue);
  }

  /** Resumes paused nodes. */
  resume(names: Names): this {
    return this.#append("resume", namesText(names));
  }

  /** Makes the nodes take this long to handle each input. 0 restores the normal speed. */
  slow(names: Names, time: Time): this {
    return this.#append("slow", namesText(names), timeText(time));
  }

  /** Blocks the event loops of nodes for `time` in each period of `every`. */
  stall(names: Names, time: Time, every: Time): this {
    return this.#append("stall", namesText(names), forTime(time), "every", timeText(every));
  }

  /** Undoes `stall`. */
  stallOff(names: Names): this {
    return this.#append("stall", namesText(names), "off");
  }

  /** Moves the wall clock by a number of milliseconds, or by a duration such as `"+1h"`. */
  clock(names: Names, jump: Time): this {
    return this.#append("clock", namesText(names), jumpText(jump));
  }

  /** Makes the clocks of nodes run fast by this fraction. */
  drift(names: Names, fast: Share): this {
    return this.#append("drift", namesText(names), shareWord(fast));
  }

  /** Puts nodes behind NAT. */
  nat(names: Names, at?: Address | string): this {
    return this.#append("nat", namesText(names), at && `at ${at}`);
  }

  /** Removes the NAT. */
  natOff(names: Names): this {
    return this.#append("nat", namesText(names), "off");
  }

  /** Partitions the network into groups. */
  partition(...groups: readonly Names[]): this {
    return this.#append("partition", groups.map(namesText).join(" | "));
  }

  /** Arranges groups in a line, so that each group reaches only its neighbours. */
  bridge(...groups: readonly Names[]): this {
    return this.#append("bridge", groups.map(namesText).join(" | "));
  }

  /** Lets each node reach only its two neighbours. */
  ring(names: Names): this {
    return this.#append("ring", namesText(names));
  }

  /** Partitions these nodes from all other nodes. */
  isolate(names: Names): this {
    return this.#append("isolate", namesText(names));
  }

  /** Cuts a link in one direction (`"a -> b"`) or both (`"a <-> b"`). */
  cut(way: string): this {
    return this.#append("cut", way);
  }

  /** Restores all cut links, or only the given links. */
  repair(place?: string): this {
    return this.#append("repair", place);
  }

  /** Drops this fraction of the datagrams. */
  loss(lost: Share, place?: string): this {
    return this.#append("loss", place, shareWord(lost));
  }

  /** Sets the delay of packets. */
  latency(latency: Latency, place?: string): this {
    return this.#append("latency", place, latencyTokens(latency));
  }

  /** Adds a random delay of up to this time to each datagram, which reorders datagrams. */
  jitter(time: Time): this {
    return this.#append("jitter", timeText(time));
  }

  /**
   * Limits the bandwidth to a number of bits per second, or a rate such as `"1mbit"`. `"off"`
   * removes the limit.
   */
  bandwidth(bits: number | string, place?: string): this {
    return this.#append("bandwidth", place, typeof bits === "string" ? bits : bandwidthText(bits));
  }

  /**
   * Gives each of these nodes one line that all of its traffic shares, with a number of bits per
   * second or a rate such as `"512kbit"`. `"off"` removes the line.
   * @param queue the longest wait before the line drops a packet @default 400 ms
   */
  line(names: Names, bits: number | string, queue?: Time): this {
    const rate = typeof bits === "string" ? bits : bandwidthText(bits);
    const clause = queue === undefined ? undefined : `queue ${timeText(queue)}`;
    return this.#append("line", namesText(names), rate, clause);
  }

  /** Limits the size of datagrams, in bytes. `"off"` removes the limit. */
  mtu(bytes: number | "off", place?: string): this {
    return this.#append("mtu", place, mtuText(bytes === "off" ? undefined : bytes));
  }

  /** Like `mtu`, but also stalls a connection at its first larger write. */
  blackhole(bytes: number | "off", place?: string): this {
    return this.#append("blackhole", place, String(bytes));
  }

  /** Makes the currently open connections stop delivering data. New connections still work. */
  silence(place?: string): this {
    return this.#append("silence", place);
  }

  /** Cuts links for `time` in each period of `every`, until `repair`. */
  flap(place: string, time: Time, every: Time): this {
    return this.#append("flap", place, forTime(time), "every", timeText(every));
  }

  /** Delivers this fraction of the datagrams twice. */
  duplicate(twice: Share): this {
    return this.#append("duplicate", shareWord(twice));
  }

  /** Delivers this fraction of the datagrams again later. */
  replay(again: Share): this {
    return this.#append("replay", shareWord(again));
  }

  /** Corrupts this fraction of the datagrams. */
  corrupt(damaged: Share): this {
    return this.#append("corrupt", shareWord(damaged));
  }

  /** Holds all packets for the given time, or until `unclog`. */
  clog(place?: string, time?: Time): this {
    return this.#append("clog", place, forTime(time));
  }

  /** Releases the packets that `clog` is holding. */
  unclog(place?: string): this {
    return this.#append("unclog", place);
  }

  /** Blocks datagrams or streams, as a firewall does. */
  block(protocol: Protocol, place?: string): this {
    return this.#append("block", protocol, place);
  }

  /** Rejects all traffic, as a firewall does that answers with a TCP reset or an ICMP error. */
  reject(answer: Rejection, place?: string): this {
    return this.#append("reject", answer, place);
  }

  /** Undoes `block` and `reject`. */
  unblock(protocol?: Protocol, place?: string): this {
    return this.#append("unblock", protocol, place);
  }

  /** Saves the state of all running nodes, and restores the nodes from that state. */
  renew(): this {
    return this.#append("renew");
  }

  /** Clears all faults. */
  calm(): this {
    return this.#append("calm");
  }

  /** Advances virtual time. */
  run(time: Time): this {
    return this.#append("run", timeText(time));
  }

  /** Advances virtual time until all nodes see the same members. */
  runUntilAgreed(max: Time, among?: Names): this {
    return this.#append(
      "run until agreed",
      among && `among ${namesText(among)}`,
      `max ${timeText(max)}`,
    );
  }

  /** Prints the members as a node sees them. */
  members(name: string): this {
    return this.#append("members", name);
  }

  /** Prints whether all nodes see the same members. */
  agree(): this {
    return this.#append("agree");
  }

  /** Prints the counters of the network. */
  counts(): this {
    return this.#append("counts");
  }

  /** Makes each node publish on a topic. Needs a cluster setting such as `topics=pubsub`. */
  publish(names: Names): this {
    return this.#append("publish", namesText(names));
  }

  /** Makes each node set or delete a key of its state. Needs the cluster setting `state=on`. */
  tell(names: Names): this {
    return this.#append("tell", namesText(names));
  }

  /** Sets keys of the shared map. Needs the cluster setting `maps=on`. */
  set(name: string, entries: Readonly<Record<string, string | number>>): this {
    const settings = Object.entries(entries).map(([key, value]) => `${key}=${value}`);
    return this.#append("set", name, settings);
  }

  /** Deletes keys of the shared map. */
  delete(name: string, keys: Names): this {
    return this.#append("delete", name, namesText(keys));
  }

  /** Checks that the nodes have received each other's messages. */
  topics(): this {
    return this.#append("topics");
  }

  /** Checks that the maps of all live nodes are equal, and that no write is lost. */
  maps(): this {
    return this.#append("maps");
  }

  /** Checks that all live nodes read the same state for each node. */
  state(): this {
    return this.#append("state");
  }

  /** Checks the second failure detector. Needs a cluster setting such as `detector=phi`. */
  judgements(): this {
    return this.#append("judgements");
  }

  /**
   * Checks that all live nodes have the correct aggregate. Needs the cluster setting
   * `aggregates=on`.
   */
  aggregates(): this {
    return this.#append("aggregates");
  }

  /**
   * Runs the scenario.
   * @throws ScenarioError for a command that cannot be executed
   */
  play(options: ScenarioOptions = {}): ScenarioStory {
    const runner = new ScenarioRunner(options);
    const blocks = blocksOf(this.#lines);
    const outputs = runBlocks(blocks, runner);
    const { cluster } = runner;
    if (cluster === undefined) throw new ScenarioError(1, "begin with a cluster");
    return { text: formatScenario(blocks, outputs), said: outputs.flat(), cluster };
  }

  /** Returns the scenario as the text of a scenario file. */
  toString(): string {
    return formatScenario(blocksOf(this.#lines), []);
  }

  #append(...tokens: readonly (string | false | undefined | readonly string[])[]): this {
    const texts = tokens.flatMap((word) => word || []).filter((word) => word !== "");
    return this.command(texts.join(" "));
  }
}
