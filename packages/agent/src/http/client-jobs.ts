/**
 * The clients that want to run jobs. A node takes part in a job once, so the clients of one agent queue for it.
 * @module
 */
import type { HearsayNode } from "hearsay";
import type { ClientLeases, LeaseClient } from "./client-leases.ts";
import { ApiError } from "./errors.ts";

interface Line {
  readonly ring: string;
  readonly clients: Set<LeaseClient>;
}

export class ClientJobs {
  readonly #node: Pick<HearsayNode, "single">;
  readonly #leases: ClientLeases;
  readonly #lines = new Map<string, Line>();

  constructor(node: Pick<HearsayNode, "single">, leases: ClientLeases) {
    this.#node = node;
    this.#leases = leases;
  }

  /** The client takes part until its feed ends. @throws ApiError `ERR_IN_USE` */
  join(name: string, ring: string, client: LeaseClient): void {
    const known = this.#lines.get(name);
    const line = known ?? { ring, clients: new Set() };
    if (line.ring !== ring) {
      const [job, other] = [name, line.ring].map((text) => JSON.stringify(text));
      throw new ApiError("ERR_IN_USE", `job ${job} is in ring ${other} here; name the same ring`);
    }
    line.clients.add(client);
    client.feed.onEnd(() => line.clients.delete(client));
    if (known === undefined) void this.#serve(name, line);
  }

  async #serve(name: string, line: Line): Promise<void> {
    this.#lines.set(name, line);
    // The loop also reaches the clients that are added meanwhile.
    for (const client of line.clients) {
      await this.#turn(name, line.ring, client).catch((error: unknown) => client.feed.fail(error));
      if (line.clients.delete(client)) line.clients.add(client);
    }
    this.#lines.delete(name);
  }

  /** Until the client goes, or gives the job back. After a lost lease, the node asks for the job again by itself. */
  async #turn(name: string, ring: string, client: LeaseClient): Promise<void> {
    let end = (): void => {};
    const ended = new Promise<void>((resolve) => (end = resolve));
    const job = this.#node.single(
      name,
      async (run) => {
        if (await this.#leases.hold(client, run)) end();
      },
      { ring },
    );
    const off = client.feed.onEnd(end);
    await ended;
    off();
    await job.stop();
  }
}
