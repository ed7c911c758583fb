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
  const message = `the member ${JSON.stringify(member)} has ${describe(received)}, and this node has ${describe(expected)}. The name selects the rows in the database, so they share no durable maps, a lock or job can have two holders, and a tick can run twice. ${REMEDY}`;
  return new HearsayError("ERR_OPTION", message, { option: "cluster", expected, received });
}

export function refusedMapError(map: string, member: string, theirs: string): HearsayError {
  const message = `cannot open the durable map ${JSON.stringify(map)}: its replica ${JSON.stringify(member)} has ${describe(theirs)}, and this node has no cluster name, so it would read and write other rows of the database. ${REMEDY}`;
  const details = { option: "cluster", expected: "", received: theirs };
  return new HearsayError("ERR_OPTION", message, details);
}

function describe(cluster: string): string {
  return cluster === "" ? "no cluster name" : `the cluster name ${JSON.stringify(cluster)}`;
}
