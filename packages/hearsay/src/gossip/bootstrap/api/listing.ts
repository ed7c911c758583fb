/**
 * Performs one lookup with a discovery provider. The result is a list of addresses, or an error
 * that suggests a remedy.
 * @module
 */
import { ANSWER_MS } from "../protocol/index.ts";
import { truncateText, describeThrown, HearsayError } from "../../../core/kernel/index.ts";
import type { Address, Discovery, DiscoveryQuery } from "../../../core/kernel/index.ts";
import type { Resolver } from "../../../runtime/host/clock.ts";
import { isHostPort } from "../../../runtime/options/discovery-options.ts";

export interface Listing {
  readonly addresses: readonly Address[];
  /** See `Discovery.overdue`. */
  readonly overdue: readonly Address[];
  /** The error for entries that are not `host[:port]`. */
  readonly malformed: HearsayError | undefined;
  /** The error for names that do not resolve, which may be instances that have not started. */
  readonly unresolved: HearsayError | undefined;
}

/**
 * The number of entries in one response of a discovery provider. A longer response counts as a
 * failed lookup.
 */
const MAX_LISTED = 16_384;
/**
 * How long a node that is shutting down waits for each of three steps: a lookup in flight, the
 * abort of that lookup, and the removal of the node's entry. An entry that is not removed expires
 * by itself.
 */
export const WITHDRAW_MS = 500;
const EXPECTED = "an array of strings such as 10.0.0.7:7946";

/** @throws HearsayError `ERR_DISCOVERY` */
export async function askProvider(
  provider: Discovery,
  query: DiscoveryQuery,
  resolver: Resolver,
  defaultPort: number,
): Promise<Listing> {
  const entries = await entriesOf(provider, () => provider.find(query));
  const overdueEntries = await entriesOf(provider, () => provider.overdue?.() ?? []);
  const [wrong] = [...entries, ...overdueEntries]
    .filter((one) => !isHostPort(one))
    .map(describeValue);
  let unresolved: HearsayError | undefined;
  const resolve = async (all: readonly unknown[]): Promise<Address[]> => {
    if (query.signal.aborted) return [];
    const lookups = Array.from(new Set(all.filter(isHostPort)), async (entry) => {
      try {
        return await resolver.resolve(entry, defaultPort);
      } catch (cause) {
        unresolved ??= providerFailed(provider, cause);
        return [];
      }
    });
    return [...new Set((await Promise.all(lookups)).flat())];
  };
  const addresses = await resolve(entries);
  const overdue = await resolve(overdueEntries);
  const malformed =
    wrong === undefined ? undefined : malformedError(provider, `the entry ${wrong}`);
  return { addresses, overdue, malformed, unresolved };
}

/**
 * Reads one page, which may be empty. `next` is the `from` of the following page, or `undefined` at
 * the end of the list. A provider without pages returns its whole list.
 * @throws HearsayError `ERR_DISCOVERY`
 */
export async function askPage(
  provider: Discovery,
  query: DiscoveryQuery,
  resolver: Resolver,
  defaultPort: number,
  from: string | undefined,
): Promise<Listing & { readonly next: string | undefined }> {
  const page: DiscoveryQuery["page"] = { from };
  const listing = await askProvider(provider, { ...query, page }, resolver, defaultPort);
  return { ...listing, next: page.next };
}

async function entriesOf(provider: Discovery, ask: () => unknown): Promise<unknown[]> {
  let answer: unknown;
  try {
    answer = await ask();
  } catch (cause) {
    throw providerFailed(provider, cause);
  }
  if (!Array.isArray(answer)) throw malformedError(provider, describeValue(answer));
  if (answer.length <= MAX_LISTED) return Array.from(answer as unknown[]);
  throw malformedError(provider, `more than ${MAX_LISTED} entries`);
}

function providerFailed({ name }: Discovery, cause: unknown): HearsayError {
  const message = `discovery by ${name} has failed: ${truncateText(describeThrown(cause).message, 1000)}. The node keeps its members, and asks again`;
  return new HearsayError("ERR_DISCOVERY", message, { cause });
}

export function withdrawalFailed({ name }: Discovery, cause: unknown): HearsayError {
  const message = `discovery by ${name} has not removed this node's entry: ${truncateText(describeThrown(cause).message, 1000)}. Other nodes may wait for this address until the entry expires`;
  return new HearsayError("ERR_DISCOVERY", message, { cause });
}

export function providerHangs({ name }: Discovery, timeoutMs: number = ANSWER_MS): HearsayError {
  const expected = `an answer within ${timeoutMs} ms`;
  const message = `discovery by ${name}: expected ${expected}, got none. Check that this machine reaches it; the node keeps its members, and asks again`;
  return new HearsayError("ERR_DISCOVERY", message, { expected });
}

export function providerListsNothing({ name }: Discovery): HearsayError {
  const message = `discovery by ${name} lists nothing, not even this instance, so each instance is a cluster of its own. Check its spelling, and that it lists instances that are not ready yet`;
  return new HearsayError("ERR_DISCOVERY", message, { expected: "the address of this instance" });
}

function malformedError({ name }: Discovery, received: string): HearsayError {
  const message = `discovery by ${name}: expected ${EXPECTED}, got ${received}. Correct the provider; the node keeps its members, and asks again`;
  return new HearsayError("ERR_DISCOVERY", message, { expected: EXPECTED, received });
}

function describeValue(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(truncateText(value, 100));
  return value === null || value === undefined ? `${value}` : `of the type ${typeof value}`;
}
