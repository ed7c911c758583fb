/**
 * The errors about a member that has a database but a different cluster name. An empty string means
 * that there is no cluster name.
 * @module
 */
import { HearsayError } from "../../../core/kernel/index.ts";

const REMEDY =
  "Give all members that have the database the same option `cluster` (for an agent, --cluster): the one under which your data was written";

export function otherClusterError(
  member: string,
  expected: string,
  received: string,
): HearsayError {
  const message = `the member ${JSON.stringify(member)} has ${describe(received)}, and this node has ${describe(expected)}. The name selects the rows in the database, so they share no durable maps, and the side with fewer members stops using the database for jobs, locks and ticks. ${REMEDY}`;
  return new HearsayError("ERR_OPTION", message, { option: "cluster", expected, received });
}

export function outnumberedError(member: string, expected: string, received: string): HearsayError {
  const message = `this node has ${describe(expected)}, and at least as many members have ${describe(received)}, such as ${JSON.stringify(member)}. The node takes no lease and claims no tick, because it would use other rows of the database. ${REMEDY}. If those members have crashed, remove them with forceLeave`;
  const details = { option: "cluster", expected, received };
  return Object.assign(new HearsayError("ERR_OPTION", message, details), { mayHaveRun: false });
}

export function refusedMapError(map: string, member: string, theirs: string): HearsayError {
  const message = `cannot open the durable map ${JSON.stringify(map)}: its replica ${JSON.stringify(member)} has ${describe(theirs)}, and this node has no cluster name, so it would read and write other rows of the database. ${REMEDY}`;
  const details = { option: "cluster", expected: "", received: theirs };
  return new HearsayError("ERR_OPTION", message, details);
}

function describe(cluster: string): string {
  return cluster === "" ? "no cluster name" : `the cluster name ${JSON.stringify(cluster)}`;
}
