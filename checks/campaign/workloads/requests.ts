/**
 * Requests call a handler on the owner of a key.
 * @see docs/guarantees.md#requests
 * @module
 */
import { describeCall, hasSucceeded } from "../run/history.ts";
import type { Call } from "../run/history.ts";
import type { MakeWorkload } from "../run/workload.ts";

const TIMEOUT_MS = 10_000;

export const requests: MakeWorkload = (history) => {
  const all: { call?: Call<number>; runs: number }[] = [];
  return {
    open(app) {
      app.node.handle("echo", async (id: number) => {
        (all[id] as (typeof all)[number]).runs++;
        await app.sleep(20);
        return id;
      });
      const request = (): unknown => {
        const entry: (typeof all)[number] = { runs: 0 };
        const id = all.push(entry) - 1;
        const ask = () => app.node.request<number>("echo", `key-${id % 16}`, id);
        const { call, settled } = app.begin(`request(#${id})`, ask, { timeoutMs: TIMEOUT_MS });
        entry.call = call;
        return settled;
      };
      return { requests: { request }, finish: request };
    },
    checkers: {
      /** A handler runs once for an answer, never with `mayHaveRun: false`, and otherwise at most once. */
      *"requests at most once"() {
        for (const [id, { call, runs }] of all.entries()) {
          const { by, error, result } = call as Call<number>;
          const isRight = hasSucceeded(call as Call)
            ? runs === 1 && result === id
            : runs <= (error?.mayHaveRun === false ? 0 : 1);
          yield 1;
          if (!isRight)
            yield {
              text: `${describeCall(call as Call)} ran ${runs} times`,
              atMs: history.endMs,
              by,
            };
        }
      },
    },
  };
};
