/**
 * Resolves a name conflict between two agents: the members vote, and the loser shuts down.
 *
 * When another agent claims this agent's name, this agent asks all members which address they have
 * for the name. It shuts down unless a majority of the responses give its own address.
 *
 * Serf's agent does the same, so one of the two agents keeps running, whichever implementation each
 * of them is.
 * @module
 */
import type { HearsayNode, Logger } from "hearsay";

type VotedNode = Pick<HearsayNode, "name" | "address" | "on" | "serf">;

/** @param onLost called once, with the reason */
export function yieldName(
  node: VotedNode,
  logger: Pick<Logger, "info" | "warn">,
  onLost: (why: string) => void,
): void {
  let isAsking = false;
  const vote = async (claimed: string): Promise<void> => {
    const places = await node.serf.locate(node.name);
    const votes = [...places.values()].reduce((sum, witnesses) => sum + witnesses.length, 0);
    const own = places.get(node.address)?.length ?? 0;
    const facts = `${own} of ${votes} members see ${node.name} at this address`;
    // As in Serf, a tie counts as a loss.
    if (votes === 0 || own > votes / 2) {
      logger.info(
        { claimed },
        `another agent uses this agent's name, but this agent keeps it: ${facts}`,
      );
    } else onLost(`the agent at ${claimed} has the same name, and only ${facts}`);
  };
  node.on("conflict", ({ member, claimed }) => {
    if (member.name !== node.name || isAsking) return;
    isAsking = true;
    vote(claimed)
      .catch((error: unknown) => {
        logger.warn({ err: error }, "cannot find out which agent keeps its name");
      })
      .finally(() => {
        isAsking = false;
      });
  });
}
