/**
 * Measures the resources that a node of `scale.mjs` uses in one phase. CPU time and memory are
 * measured per process, and divided by the number of nodes.
 * @module
 */
import { sum } from "../harness/children.mjs";
import { NO_TRAFFIC, tapMachines } from "./traffic.mjs";
import { digits } from "../harness/measure.mjs";

/** Each node has one UDP socket and one listening TCP socket. */
const BOUND_SOCKETS = 2;

/** Measures the nodes of one process. */
export class Meter {
  #emptyBytes = memoryBytes();
  #sent = tapMachines();
  /** The traffic counters of each node at the end of the previous phase, keyed by node name. */
  #before = new Map();
  /** The number of sockets of each node at each sample of this phase, keyed by node name. */
  #sockets = new Map();
  #cpu = process.cpuUsage();
  #troubles = {};

  countTrouble(code) {
    this.#troubles[code] = (this.#troubles[code] ?? 0) + 1;
  }

  /**
   * Samples the number of sockets of these nodes. Returns the nodes whose `stats()` disagree with
   * the observed traffic.
   */
  sample(nodes) {
    return nodes.filter((node) => {
      const { streams, totalBytesSent } = node.stats();
      if (!this.#sockets.has(node.name)) this.#sockets.set(node.name, []);
      this.#sockets.get(node.name).push(BOUND_SOCKETS + streams);
      const { work, membership, directory } = this.#sent.get(node.name);
      return work + membership + directory !== totalBytesSent;
    });
  }

  /** Returns the measurements of the current phase, and begins the next phase. */
  endPhase(running) {
    const { user, system } = process.cpuUsage(this.#cpu);
    const nodes = Array.from(this.#sent, ([name, sent]) => {
      const before = this.#before.get(name) ?? NO_TRAFFIC;
      this.#before.set(name, { ...sent });
      const traffic = Object.entries(sent).map(([key, count]) => [key, count - before[key]]);
      return { ...Object.fromEntries(traffic), sockets: this.#sockets.get(name) ?? [] };
    });
    const bytes = memoryBytes() - this.#emptyBytes;
    this.#sockets = new Map();
    this.#cpu = process.cpuUsage();
    const stats = running.map((node) => node.stats());
    return {
      nodes,
      cpuMs: (user + system) / 1000,
      bytes,
      links: sum(stats, "links"),
      drops: dropsOf(stats),
      troubles: this.#troubles,
      ...processTotals(),
    };
  }
}

/**
 * Computes the table cells of one phase, keyed by column title, from the measurements of all
 * processes.
 */
export function cellsOf(readings, size, seconds, wholeSeconds) {
  const nodes = readings.flatMap((reading) => reading.nodes);
  const rate = (field, unit = 1) => digits(sum(nodes, field) / size / seconds / unit);
  const busiest = (bytesOf) => digits(Math.max(...nodes.map(bytesOf)) / seconds / 1000);
  const sent = nodes.map(({ work, membership, directory }) => ({
    bytes: work + membership + directory,
  }));
  const sockets = nodes.flatMap((node) => node.sockets).toSorted((a, b) => a - b);
  return {
    work: {
      s: seconds.toFixed(0),
      "kB/s": rate("work", 1000),
      "busiest kB/s": busiest(({ work }) => work),
      "packets/s": rate("workPackets"),
      sockets: digits(sockets.reduce((total, count) => total + count, 0) / sockets.length),
    },
    members: {
      "membership kB/s": rate("membership", 1000),
      "its packets/s": rate("membershipPackets"),
      "directory kB/s": rate("directory", 1000),
      "busiest kB/s": busiest(({ membership, directory }) => membership + directory),
      "most sockets": `${sockets.at(-1)}`,
      "CPU ms/s": digits(sum(readings, "cpuMs") / size / seconds),
      "memory MB": digits(sum(readings, "bytes") / size / 1e6),
    },
    total: {
      "s until all know": wholeSeconds === undefined ? "" : digits(wholeSeconds),
      "bytes/s": digits(sum(sent, "bytes") / size / seconds),
      "kB sent": digits(sum(sent, "bytes") / size / 1000),
      "busiest kB": digits(Math.max(...sent.map(({ bytes }) => bytes)) / 1000),
      "CPU ms": digits(sum(readings, "cpuMs") / size),
      links: digits(sum(readings, "links") / size),
    },
    // The drops of the running nodes show which limits the cluster has exceeded.
    soFar: {
      "CPU minutes": digits(sum(readings, "cpuMinutes")),
      "peak GB": digits(sum(readings, "peakGB")),
      drops: merged(readings.map(({ drops }) => drops)),
      troubles: merged(readings.map(({ troubles }) => troubles)),
    },
  };
}

/** Adds up the messages that the nodes with these `stats()` have dropped, by reason or queue. */
export function dropsOf(stats) {
  return merged(
    stats.flatMap(({ drops, queues }) => [
      drops,
      ...Object.entries(queues).map(([name, { dropped }]) => ({ [`${name} queue`]: dropped })),
    ]),
  );
}

export function processTotals() {
  const { maxRSS, userCPUTime, systemCPUTime } = process.resourceUsage();
  return { peakGB: maxRSS / 1e6, cpuMinutes: (userCPUTime + systemCPUTime) / 6e7 };
}

/** Adds up records of counts. */
function merged(records) {
  const total = {};
  for (const [key, count] of records.flatMap(Object.entries)) {
    if (count > 0) total[key] = (total[key] ?? 0) + count;
  }
  return total;
}

export function memoryBytes() {
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
