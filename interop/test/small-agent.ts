/** Serves the real dashboard with any number of invented members. */
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { Server, ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

const PAGE = new URL("../../packages/agent/dist/page/", import.meta.url);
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

export class SmallAgent {
  readonly #server: Server;
  readonly #members: readonly object[];
  readonly #alive: readonly string[];
  readonly url: string;

  private constructor(server: Server, members: readonly SmallMember[]) {
    this.#server = server;
    this.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
    this.#alive = members.filter(({ state }) => state === "alive").map(({ name }) => name);
    const since = new Date().toISOString();
    const reason = { type: "heardAlive", text: "learned from the test" };
    this.#members = members.map((member) => {
      return { ...member, address: "127.0.0.1:7946", incarnation: 1, since, reason };
    });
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
    const at = new Date().toISOString();
    const members = this.#members;
    const answers: Readonly<Record<string, unknown>> = {
      "/v1/self": members[0],
      "/v1/members": { members },
      "/v1/history": { since: at, changes: [], events: [] },
      "/v1/maps": { maps: [] },
      "/v1/topics": { topics: [] },
    };
    if (url === "/v1/events") {
      response.setHeader("content-type", "text/event-stream");
      response.write(`data: ${JSON.stringify({ type: "members", at, members })}\n\n`);
    } else if (url.endsWith("/view")) {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify({ name: url.split("/")[3], alive: this.#alive }));
    } else if (url in answers) {
      response.setHeader("content-type", "application/json").end(JSON.stringify(answers[url]));
    } else if (/^\/(?:page\/dashboard\.(?:js|css))?$/u.test(url)) {
      const file = url === "/" ? "index.html" : url.slice("/page/".length);
      response.setHeader("content-type", TYPES[file.split(".").at(-1) ?? ""] ?? "");
      response.end(await readFile(new URL(file, PAGE)));
    } else {
      response.writeHead(404).end("{}");
    }
  }
}
