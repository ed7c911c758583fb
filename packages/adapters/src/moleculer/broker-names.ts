/**
 * Which broker is at which member. A broker has the name of its member, unless it has announced
 * another.
 * @module
 */
export class BrokerNames {
  readonly #brokers = new Map<string, string>();
  readonly #members = new Map<string, string>();

  learn(member: string, nodeID: string): void {
    this.#brokers.set(member, nodeID);
    this.#members.set(nodeID, member);
  }

  memberOf(nodeID: string): string {
    return this.#members.get(nodeID) ?? nodeID;
  }

  /** Returns the broker that is gone with this member; none if it has come back at another one. */
  forget(member: string): string | undefined {
    const nodeID = this.#brokers.get(member) ?? member;
    this.#brokers.delete(member);
    if (this.memberOf(nodeID) !== member) return undefined;
    this.#members.delete(nodeID);
    return nodeID;
  }
}
