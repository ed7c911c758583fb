/**
 * The API clients that want to run jobs. A node can be a candidate for a job only once, so the
 * clients of one agent wait in a queue for each job.
 * @module
 */
import type { HearsayNode } from "hearsay";
import type { ClientLeases, LeaseClient } from "./client-leases.ts";
import { ApiError } from "../../server/errors.ts";
import { isTurnOver, nextTurn } from "../../../turns.ts";

interface JobQueue {
  readonly ring: string;
  readonly clients: Set<LeaseClient>;
}

export class ClientJobs {
  readonly #node: Pick<HearsayNode, "single">;
  readonly #leases: ClientLeases;
  readonly #queues = new Map<string, JobQueue>();

  constructor(node: Pick<HearsayNode, "single">, leases: ClientLeases) {
    this.#node = node;
    this.#leases = leases;
  }

  /**
   * Makes the client a candidate for the job until its feed ends.
   * @throws ApiError `ERR_IN_USE`
   */
  join(name: string, ring: string, client: LeaseClient): void {
    const known = this.#queues.get(name);
    const queue = known ?? { ring, clients: new Set() };
    if (queue.ring !== ring) {
      const [job, other] = [name, queue.ring].map((text) => JSON.stringify(text));
      throw new ApiError(
        "ERR_IN_USE",
        `job ${job} is already in ring ${other} on this agent; use the same ring`,
      );
    }
    queue.clients.add(client);
    client.feed.onEnd(() => queue.clients.delete(client));
    if (known === undefined) void this.#serve(name, queue);
  }

  async #serve(name: string, queue: JobQueue): Promise<void> {
    this.#queues.set(name, queue);
    // The loop also reaches the clients that are added meanwhile.
    for (const client of queue.clients) {
      await this.#runFor(name, queue.ring, client).catch((error: unknown) =>
        client.feed.fail(error),
      );
      if (queue.clients.delete(client)) queue.clients.add(client);
    }
    this.#queues.delete(name);
  }

  /**
   * Runs the job for one client, until the client disconnects or gives up the job. After losing the
   * lease, the node automatically competes for the job again.
   */
  async #runFor(name: string, ring: string, client: LeaseClient): Promise<void> {
    // The request may have bootstrapped the ring in this event-loop iteration, so yield if the
    // iteration has used up its time.
    if (isTurnOver()) await nextTurn();
    if (client.feed.isClosed) return;
    const { promise: ended, resolve: end } = Promise.withResolvers<void>();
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
