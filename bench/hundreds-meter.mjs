/**
 * What a node of `hundreds.mjs` costs in one phase. Traffic and connections are those of `stats()`. CPU time and memory are those of
 * the process, divided by the number of nodes.
 * @module
 */
import { digits } from "./measure.mjs";

export const COLUMNS = [
  "s",
  "kB/s",
  "busiest kB/s",
  "packets/s",
  "sockets",
  "most sockets",
  "CPU ms/s",
  "memory MB",
];

/** A node has one socket for UDP, and one that listens. */
const BOUND_SOCKETS = 2;

export class Meter {
  #size;
  #now;
  #emptyBytes = memoryBytes();
  /** By name: the counters at the last reading. */
  #last = new Map();
  #phase;

  constructor(size, now) {
    this.#size = size;
    this.#now = now;
    this.#begin();
  }

  /** Adds what a node has sent since the last reading. */
  read(node) {
    let stats;
    try {
      stats = node.stats();
    } catch (error) {
      // It has not started yet, or has stopped.
      if (error.code === "ERR_STATE") return undefined;
      throw error;
    }
    const { totalBytesSent: bytes, packetsSent: packets } = stats;
    const last = this.#last.get(node.name) ?? { bytes: 0, packets: 0 };
    this.#last.set(node.name, { bytes, packets });
    const phase = this.#phase;
    phase.bytes.set(node.name, (phase.bytes.get(node.name) ?? 0) + bytes - last.bytes);
    phase.packets += packets - last.packets;
    return stats;
  }

  /** Reads these nodes, and counts their sockets. */
  sample(nodes) {
    const phase = this.#phase;
    for (const node of nodes) {
      const stats = this.read(node);
      if (stats === undefined) continue;
      const sockets = BOUND_SOCKETS + stats.streams;
      phase.samples++;
      phase.sockets += sockets;
      phase.mostSockets = Math.max(phase.mostSockets, sockets);
    }
  }

  /** Returns the cells of the phase that ends now, and begins the next. */
  endPhase(nodes) {
    this.sample(nodes);
    const { at, cpu, bytes, packets, samples, sockets, mostSockets } = this.#phase;
    const seconds = (this.#now() - at) / 1000;
    const { user, system } = process.cpuUsage(cpu);
    const rate = (total) => total / this.#size / seconds;
    const sent = [...bytes.values()];
    const figures = [
      rate(sent.reduce((sum, one) => sum + one, 0)) / 1000,
      Math.max(...sent) / seconds / 1000,
      rate(packets),
      sockets / samples,
    ];
    const costs = [
      rate(user + system) / 1000,
      (memoryBytes() - this.#emptyBytes) / this.#size / 1e6,
    ];
    this.#begin();
    return [seconds.toFixed(0), ...figures.map(digits), `${mostSockets}`, ...costs.map(digits)];
  }

  #begin() {
    const [at, cpu] = [this.#now(), process.cpuUsage()];
    this.#phase = { at, cpu, bytes: new Map(), packets: 0, samples: 0, sockets: 0, mostSockets: 0 };
  }
}

function memoryBytes() {
  globalThis.gc();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}
