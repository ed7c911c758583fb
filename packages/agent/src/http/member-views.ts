/**
 * The members that another member reports as alive.
 *
 *     POST /v1/members/{name}/view     one exchange of member lists, as at a join
 *
 * Members of memberlist and Serf answer as well. The exchange also teaches this node what it did
 * not know, as regular ones do.
 * @module
 */
import type { HearsayNode, NodeOptions } from "hearsay";
import * as z from "zod";
import { ApiError } from "./errors.ts";
import { actionRoute } from "./route.ts";
import type { Route } from "./route.ts";

export const viewSchema = z.object({
  name: z.string(),
  /** Names, sorted. */
  alive: z.array(z.string()),
});

export type ViewJson = z.output<typeof viewSchema>;

type AdmitMerge = NonNullable<NodeOptions["admitMerge"]>;

export class MemberViews {
  /** By address, of members that are being asked. */
  readonly #asked = new Map<string, string[] | undefined>();

  /** The node's hook of this name: it sees each list that comes in a join, and refuses none. */
  readonly admitMerge: AdmitMerge = (candidates, from) => {
    if (this.#asked.has(from)) this.#asked.set(from, candidates.map(({ name }) => name).sort());
    return true;
  };

  /** @throws HearsayError `ERR_JOIN` if it does not answer */
  async ask(node: Pick<HearsayNode, "join">, address: string): Promise<string[] | undefined> {
    this.#asked.set(address, undefined);
    try {
      await node.join([address]);
      return this.#asked.get(address);
    } finally {
      this.#asked.delete(address);
    }
  }
}

export function viewRoutes(
  node: Pick<HearsayNode, "join" | "local" | "member" | "members">,
  views: MemberViews,
): readonly Route[] {
  return [
    actionRoute({
      method: "POST",
      path: "/v1/members/{name}/view",
      operation: "askView",
      summary: "ask another member for its list of members",
      answer: viewSchema,
      errors: ["ERR_NOT_FOUND", "ERR_JOIN"],
      handle: async ({ params: { name } }) => {
        if (name === node.local.name) {
          const own = node.members().filter(({ state }) => state === "alive");
          return { name, alive: own.map((member) => member.name).sort() };
        }
        const member = node.member(name);
        const alive = member && (await views.ask(node, member.address));
        if (alive !== undefined) return { name, alive };
        throw new ApiError("ERR_NOT_FOUND", `no member ${JSON.stringify(name)} can be asked`);
      },
    }),
  ];
}
