/** Serves the real dashboard with any number of invented members. */
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { Server, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

const PAGE = new URL("../../packages/agent/dist/page/files.json", import.meta.url);
const TYPES: Readonly<Record<string, string>> = {
  js: "text/javascript",
  css: "text/css",
  html: "text/html",
};

export interface SmallMember {
  readonly name: string;
  readonly state: "alive" | "suspect" | "dead" | "left";
  readonly tags: Readonly<Record<string, string>>;
}

/** Members with names as Kubernetes makes them, in three zones. Those of zone 1b may be dead. */
export function zonedMembers(count: number, isCut: boolean): SmallMember[] {
  return Array.from({ length: count }, (_, i) => {
    const role = ["checkout", "payment-gateway", "search-indexer", "web"][i % 4] as string;
    const az = `1${"abc"[i % 3]}`;
    const name = `${role}-production-7d9f8b6c5d-${i}.eu-central-${az}.compute.internal`;
    const state = isCut && az === "1b" ? "dead" : "alive";
    return { name, state, tags: { role, az, version: "2026.12.3" } };
  });
}

export class SmallAgent {
  readonly #server: Server;
  readonly #alive: readonly string[];
  readonly #first: object;
  /** By path. A test may add further ones. */
  readonly answers: Record<string, unknown>;
  readonly url: string;

  private constructor(server: Server, given: readonly SmallMember[]) {
    this.#server = server;
    this.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    this.#alive = given.filter(({ state }) => state === "alive").map(({ name }) => name);
    const ago = (ms: number): string => new Date(Date.now() - ms).toISOString();
    const [start, cut, examinedAt] = [ago(7_200_000), ago(240_000), ago(0)];
    const members = given.map(({ name, state, tags }, i) => {
      const address = `10.${100 + (i % 3)}.${i >> 8}.${i & 255}:7946`;
      const [since, text] =
        state === "alive"
          ? [start, "learned through a state exchange"]
          : [cut, `suspected by ${given[0]?.name}, not refuted within 4.0 s`];
      return { name, state, tags, address, incarnation: 1, since, reason: { type: "told", text } };
    });
    const dead = members.filter(({ state }) => state === "dead");
    const [all, died] = [members.length, dead.length];
    const changes = [
      { at: start, members: all, joined: all - 1, died: 0, left: 0 },
      ...(died > 0 ? [{ at: cut, members: all - died, joined: 0, died, left: 0 }] : []),
    ];
    const events = [...members.slice(1), ...dead].slice(-50).map((member, i, { length }) => {
      const [type, at] = i < length - died ? ["join", start] : ["fail", cut];
      return { type, at, member, reason: member.reason };
    });
    const report = { ...members[0], tcpOnly: false, paths: [], conflicts: [], refusals: [] };
    const reported = members.map(({ name, address, state, tags, since }) => {
      return { name, address, state, tags, agoMs: Date.now() - Date.parse(since) };
    });
    this.#first = { type: "members", at: ago(0), members };
    this.answers = {
      "/v1/self": members[0],
      "/v1/members": { members },
      "/v1/dashboard/status": {
        name: given[0]?.name,
        counts: { alive: this.#alive.length, dead: died },
      },
      "/v1/dashboard/halts": { halts: [] },
      "/v1/history": { since: start, changes, events },
      "/v1/dashboard/doctor": { endedAt: examinedAt, isOutdated: false, isRunning: false },
      "/v1/dashboard/report": {
        beganAt: examinedAt,
        endedAt: examinedAt,
        report: {
          ...report,
          pauses: [],
          snapshots: [],
          brokenLinks: [],
          halts: [],
          seeds: [],
          clockOffMs: 0,
          examinedMs: 10_000,
          members: reported,
        },
      },
    };
    for (const member of members) {
      const { name, state, since: at, reason } = member;
      const history = [{ type: state === "dead" ? "fail" : "join", at, reason, steps: [] }];
      const path = `/v1/members/${encodeURIComponent(name)}/explain`;
      this.answers[path] = { name, member, history, suspicion: null };
    }
    server.on(
      "request",
      ({ url = "/" }, response: ServerResponse) => void this.#answer(url, response),
    );
  }

  static async start(members: readonly SmallMember[]): Promise<SmallAgent> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new SmallAgent(server, members);
  }

  close(): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }

  async #answer(url: string, response: ServerResponse): Promise<void> {
    if (url === "/v1/events") {
      response.setHeader("content-type", "text/event-stream");
      response.write(`data: ${JSON.stringify(this.#first)}\n\n`);
    } else if (url.endsWith("/view")) {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify({ name: url.split("/")[3], alive: this.#alive }));
    } else if (url in this.answers) {
      response.setHeader("content-type", "application/json").end(JSON.stringify(this.answers[url]));
    } else if (/^\/(?:page\/dashboard\.(?:js|css))?$/u.test(url)) {
      const file = url === "/" ? "index.html" : url.slice("/page/".length);
      response.setHeader("content-type", TYPES[file.split(".").at(-1) ?? ""] ?? "");
      response.end(JSON.parse(await readFile(PAGE, "utf8"))[file]);
    } else {
      response.writeHead(404).end("{}");
    }
  }
}
