/**
 * Names members that run the adapters of commit 9fb040c. Those use a bus of their own, and exchange no messages with a channel.
 *
 * Such an instance calls the handler `<name> greeting` on each member that it meets. After an error of the handler, it calls again
 * once a second. If there is no handler yet, it never calls again: so a new adapter asks the members that are there before it.
 * @module
 */
import { HearsayError } from "hearsay";
import type { ProgramNode } from "./program-node.ts";
import { reportTrouble } from "./troubles.ts";

/**
 * Members of 9fb040c that an adapter names in a `trouble`. Further ones are not reported. More
 * instances than an application has.
 */
const MAX_OLD_INSTANCES = 1000;

/** Reports each such member once, until the returned function is called. `bus` is the name that the adapter's bus had. */
export function reportOldInstances(program: ProgramNode, bus: string): () => void {
  const { node } = program;
  const handler = `${bus} greeting`;
  const reported = new Set<string>();
  const report = (member: string): void => {
    if (reported.has(member) || reported.size >= MAX_OLD_INSTANCES) return;
    reported.add(member);
    const message =
      `${member} runs the adapter "${bus}" of hearsay 9fb040c, which exchanges no messages with ${node.name}: ` +
      `update hearsay and @hearsay/adapters on ${member}`;
    reportTrouble(program, new HearsayError("ERR_PEER_INCAPABLE", message));
  };
  const unhandle = node.handle<{ readonly run?: string }>(handler, ({ run }, { from }) => {
    if (run === undefined) return;
    report(from);
    throw new Error(`${node.name} runs newer adapters: update hearsay and @hearsay/adapters`);
  });
  // A signal for each: Node warns of a leak at the eleventh listener of one.
  const asked = otherMembers(program).map((member) => {
    const asking = new AbortController();
    const ask = (): void => {
      // The old handler answers with a stream, so its node refuses a plain request before the handler has any effect.
      node
        .requestTo(member, handler, {}, { signal: asking.signal })
        .catch((error: HearsayError) => {
          if (error.code === "ERR_OPTION") report(member);
          // Silence is no answer. A member that is gone gives another error.
          else if (error.code === "ERR_TIMEOUT") ask();
        });
    };
    ask();
    return asking;
  });
  return () => {
    unhandle();
    for (const asking of asked) asking.abort();
  };
}

function otherMembers({ node }: ProgramNode): string[] {
  try {
    const living = node.members().filter(({ state }) => state === "alive" || state === "suspect");
    return living.map(({ name }) => name).filter((name) => name !== node.name);
  } catch {
    // The node has not started, so no member has met it.
    return [];
  }
}
