/**
 * The web page of the demo cluster: the agents' dashboard, with buttons that inject faults.
 *
 *     browser ── /, /page/… ──▶ the dashboard's files
 *             ── /v1/… ───────▶ one running agent, or NAME in /as/NAME/v1/…
 *             ── /demo/… ─────▶ kill, pause, resume, leave, start, cut, heal
 *
 * The page stays available when any agent exits. It serves only browsers on this machine and, like
 * an agent, refuses cross-site requests.
 * @module
 */
import * as z from "zod";
import { request } from "../client/request.ts";
import { dispatcherOf } from "../http/api.ts";
import { ApiError, errorAnswer } from "../http/server/errors.ts";
import { jsonAnswer } from "../http/server/exchange.ts";
import type { Answer, ApiRequest } from "../http/server/exchange.ts";
import { Guard } from "../http/server/guard.ts";
import { actionRoute, readingRoute } from "../http/server/route.ts";
import type { Route } from "../http/server/route.ts";
import { serveHttp } from "../http/server/server.ts";
import type { HttpServer } from "../http/server/server.ts";
import { pageRoutes } from "../page/page-routes.ts";
import type { Cluster } from "./cluster.ts";
import type { DemoModel, DemoNode } from "./model.ts";

export const demoSchema = z.object({
  nodes: z.array(z.object({ name: z.string(), process: z.string() })),
  /** Whether the network is partitioned. */
  isCut: z.boolean(),
  /** Whether nodes can be paused, which is not possible on Windows. */
  canPause: z.boolean(),
});

export type DemoJson = z.output<typeof demoSchema>;

/**
 * The maximum size of a request body sent to the demo, in bytes. Map values have the same limit.
 */
const MAX_BODY_BYTES = 64 * 1024;

export interface DemoPageNeeds {
  readonly model: DemoModel;
  readonly cluster: Cluster;
}

export class DemoPage {
  readonly #needs: DemoPageNeeds;
  readonly #guard = new Guard();
  readonly #serve: (request: ApiRequest) => Promise<Answer> | Answer;
  #server: HttpServer | undefined;
  #watchers = 0;
  #usualObserver: DemoNode | undefined;
  /** Called when the last browser has disconnected from the event stream. */
  onUnwatched: () => void = () => {};

  private constructor(needs: DemoPageNeeds) {
    this.#needs = needs;
    this.#serve = dispatcherOf([...pageRoutes("demo"), ...this.#routes()], {});
  }

  static async open(needs: DemoPageNeeds): Promise<DemoPage> {
    const page = new DemoPage(needs);
    const handle = (asked: ApiRequest): Promise<Answer> | Answer => page.#handle(asked);
    page.#server = await serveHttp({ handle }, { host: "127.0.0.1", port: 0 });
    return page;
  }

  get url(): string {
    return `http://${this.#server?.address}/`;
  }

  /** The number of browsers that are connected to the event stream. */
  get watchers(): number {
    return this.#watchers;
  }

  async close(): Promise<void> {
    await this.#server?.close(0);
  }

  #handle(asked: ApiRequest): Promise<Answer> | Answer {
    const [, name, path] = /^(?:\/as\/([^/]+))?(\/v1\/.*)$/u.exec(asked.url) ?? [];
    return path === undefined ? this.#serve(asked) : this.#pass(asked, name, path);
  }

  /** Proxies a request to an agent and returns the agent's response. */
  async #pass(asked: ApiRequest, name: string | undefined, path: string): Promise<Answer> {
    const gone = new AbortController();
    try {
      this.#guard.check(asked, undefined);
      const http = this.#observer(name)?.http;
      if (http === undefined) throw new ApiError("ERR_NOT_READY", "no agent runs");
      const { method, signal } = { method: asked.method, signal: gone.signal };
      const body = method === "GET" ? undefined : await asked.body(MAX_BODY_BYTES);
      const type = asked.header("content-type");
      const headers = type === undefined ? {} : { "content-type": type };
      const answer = await request(http, {
        method,
        path,
        limit: signal,
        headers,
        ...(body && { body }),
      });
      const isEvents = answer.type === "text/event-stream";
      if (isEvents) this.#watchers++;
      const pieces = this.#pieces(answer.body, gone, isEvents);
      return { status: answer.status, headers: { "content-type": answer.type }, body: pieces };
    } catch (error) {
      if (error instanceof ApiError) {
        const { status, body } = errorAnswer(error);
        return jsonAnswer(body, status);
      }
      // The agent was killed a moment ago.
      const { message } = error as Error;
      return jsonAnswer({ error: { code: "ERR_NOT_READY", message } }, 503);
    }
  }

  async *#pieces(
    body: AsyncIterable<Uint8Array>,
    gone: AbortController,
    isEvents: boolean,
  ): AsyncGenerator<string, void> {
    const decoder = new TextDecoder();
    try {
      for await (const piece of body) yield decoder.decode(piece, { stream: true });
    } catch {
      // The agent exited in the middle of its response, so the proxied response ends too.
    } finally {
      gone.abort();
      if (isEvents && --this.#watchers === 0) this.onUnwatched();
    }
  }

  /**
   * Returns the agent with this name. Without a name, it returns the same agent for as long as that
   * agent runs, so that a page does not mix the events of one agent with the answers of another.
   */
  #observer(name?: string): DemoNode | undefined {
    const { nodes, running } = this.#needs.model;
    if (name !== undefined) return nodes.find((node) => node.name === decodeURIComponent(name));
    if (this.#usualObserver?.process !== "running") this.#usualObserver = running[0];
    return this.#usualObserver;
  }

  #state(): DemoJson {
    const { model, cluster } = this.#needs;
    return {
      nodes: model.nodes.map(({ name, process }) => ({ name, process })),
      isCut: cluster.isPartitioned,
      canPause: cluster.canPause,
    };
  }

  #routes(): readonly Route[] {
    const { model, cluster } = this.#needs;
    const actions = {
      kill: (node: DemoNode) => cluster.kill(node),
      pause: (node: DemoNode) => cluster.pause(node),
      resume: (node: DemoNode) => cluster.resume(node),
      leave: (node: DemoNode) => cluster.leave(node),
      start: (node: DemoNode) => cluster.restart(node),
    };
    const whole = {
      add: () => void cluster.startAnother(),
      cut: () => cluster.cut(),
      heal: () => cluster.heal(),
    };
    return [
      readingRoute({
        method: "GET",
        path: "/demo",
        operation: "getDemo",
        role: "read",
        summary: "the processes of the demo",
        answer: demoSchema,
        handle: () => this.#state(),
      }),
      ...Object.entries(actions).map(([action, act]) =>
        actionRoute({
          method: "POST",
          path: `/demo/nodes/{name}/${action}`,
          operation: action,
          role: "admin",
          summary: `${action} a node`,
          answer: demoSchema,
          handle: ({ params }) => {
            const { name } = params as { name: string };
            const node = model.nodes.find((one) => one.name === name);
            if (node === undefined) throw new ApiError("ERR_NOT_FOUND", `no node ${name}`);
            act(node);
            return this.#state();
          },
        }),
      ),
      ...Object.entries(whole).map(([action, act]) =>
        actionRoute({
          method: "POST",
          path: `/demo/${action}`,
          operation: action,
          role: "admin",
          summary: `${action}, of the whole cluster`,
          answer: demoSchema,
          handle: () => {
            act();
            return this.#state();
          },
        }),
      ),
    ];
  }
}
