/**
 * Maps brokers to cluster members. A broker has the name of its member, unless it has announced a
 * different `nodeID`.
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

  /**
   * Forgets a lost member and returns the `nodeID` of its broker, or `undefined` if that broker has
   * since reappeared on another member.
   */
  forget(member: string): string | undefined {
    const nodeID = this.#brokers.get(member) ?? member;
    this.#brokers.delete(member);
    if (this.memberOf(nodeID) !== member) return undefined;
    this.#members.delete(nodeID);
    return nodeID;
  }
}
