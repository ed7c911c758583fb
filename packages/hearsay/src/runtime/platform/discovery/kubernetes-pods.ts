/**
 * Reads and watches the pods of one namespace.
 * @module
 */
import { truncateText, MINUTE_MS, SECOND_MS } from "../../../core/kernel/index.ts";
import type { AbortOptions } from "../../../core/kernel/index.ts";
import { KubernetesApi, OversizedAnswer } from "../services/kubernetes-api.ts";
import { resolveKubernetesOptions } from "../services/kubernetes-options.ts";
import type { KubernetesArbiterOptions } from "../services/kubernetes-options.ts";
import { ServiceFailure } from "../services/service-failure.ts";
import type { Pod } from "./kubernetes-exits.ts";
import { realTime } from "../real-time.ts";

/** The fields that hearsay reads from a PodList, a Status or a WatchEvent. */
interface ApiObject {
  readonly metadata?: { readonly continue?: string; readonly resourceVersion?: string };
  readonly items?: readonly Pod[];
  readonly message?: string;
  readonly type?: string;
  readonly object?: (Pod & Pick<ApiObject, "metadata">) | null;
}

/**
 * The initial number of pods per page. Most pods take up to 10 kB, but sidecars and many
 * environment variables can make them far larger.
 */
const PAGE_PODS = 50;
/**
 * A watch is renewed after this time, because a proxy may have dropped it silently. A refused watch
 * is retried after the same time.
 */
const WATCH_MS = 5 * MINUTE_MS;
/** The longest `Retry-After` that is obeyed, so that a wrong header cannot turn discovery off. */
const MAX_RETRY_AFTER_MS = 5 * MINUTE_MS;
/**
 * The longest `Retry-After` that a starting node obeys. An overloaded API server asks for 32 s,
 * which exceeds the default `aloneAfterMs`.
 */
const MAX_STARTING_RETRY_AFTER_MS = 5 * SECOND_MS;
/**
 * How long after its first list a node counts as starting. It can wait 30 s for its address, and 30
 * s for its cluster.
 */
const START_MS = MINUTE_MS;
/**
 * The field selectors for lists. They are needed because evicted and completed pods stay listed
 * until they are deleted. The watch uses no such selector, because for a pod that stops matching,
 * the server would send only the previous status.
 */
const UNFINISHED = "status.phase!=Succeeded,status.phase!=Failed";
const FINISHED = "status.phase!=Pending,status.phase!=Running";

export class Pods {
  readonly #api: KubernetesApi;
  readonly #namespace: string;
  readonly #observe: (pod: Pod) => void;
  #pagePods = PAGE_PODS;
  /** After a 429, reads fail without a request until its `Retry-After` has passed. */
  #throttled: { readonly until: number; readonly failure: ServiceFailure } | undefined;
  /** The time of the first 429 since the last successful read. */
  #throttledSince: number | undefined;
  #firstListAt = Infinity;
  /**
   * The selector and version of the latest list. It is set for as long as the listed pods should be
   * watched.
   */
  #listed: { readonly labelSelector: string; readonly version: string } | undefined;
  /**
   * The resource version at which the next watch resumes. A new list cannot replace the events
   * since that version, because a list omits deleted pods.
   */
  #watchedVersion: string | undefined;
  /** The latest watch, until it ends normally or is due for renewal. */
  #watch: { readonly until: number; isOpen: boolean; stop(): void } | undefined;
  /** Whether a pod may have finished without appearing in a list or in the watch. */
  #mayHaveMissedPods = false;
  /** The continue token of `readFinished`. */
  #nextFinished: string | undefined;

  /** @param observe receives every pod that is read or that changes */
  constructor(options: KubernetesArbiterOptions, observe: (pod: Pod) => void) {
    const target = resolveKubernetesOptions(options);
    this.#api = new KubernetesApi(target);
    this.#namespace = target.namespace;
    this.#observe = observe;
  }

  /** Whether a watch is open, so that changes to the listed pods arrive without polling. */
  get isWatching(): boolean {
    return this.#watch?.isOpen === true;
  }

  /** Lists the unfinished pods, and watches all pods from then on if the Role allows it. */
  async list(labelSelector: string, abort: AbortOptions): Promise<Pod[]> {
    const pods: Pod[] = [];
    const query = new URLSearchParams({ labelSelector, fieldSelector: UNFINISHED });
    for (;;) {
      const { items, metadata } = await this.#page(query, abort);
      if (!Array.isArray(items)) throw this.#failure(200, "no list");
      pods.push(...(items as readonly Pod[]));
      if (metadata?.continue) {
        query.set("continue", metadata.continue);
        continue;
      }
      for (const pod of pods) this.#observe(pod);
      if (metadata?.resourceVersion)
        this.#listed = { labelSelector, version: metadata.resourceVersion };
      if (!this.isWatching) this.#mayHaveMissedPods = true;
      this.#keepWatching();
      return pods;
    }
  }

  /**
   * Reads one page, without starting a watch. A continue token expires within minutes. The server
   * then responds with 410 and a token for the same position in the current list. If there is no
   * such token, or if the server does not recognize the old token (400), the list starts from the
   * beginning.
   * @see
   * https://kubernetes.io/docs/reference/kubernetes-api/common-parameters/common-parameters/#continue
   */
  async pageAt(
    token: string | undefined,
    labelSelector: string,
    abort: AbortOptions,
    fieldSelector: string = UNFINISHED,
  ): Promise<{ readonly pods: readonly Pod[]; readonly next: string | undefined }> {
    const read = (at: string | undefined, accepted?: readonly number[]): Promise<ApiObject> =>
      this.#page(
        new URLSearchParams({ labelSelector, fieldSelector, ...(at && { continue: at }) }),
        abort,
        accepted,
      );
    let answer = await read(token, token === undefined ? [] : [400, 410]);
    if (token !== undefined && answer.items === undefined)
      answer = await read(answer.metadata?.continue);
    if (!Array.isArray(answer.items)) throw this.#failure(200, "no list");
    return { pods: answer.items as readonly Pod[], next: answer.metadata?.continue || undefined };
  }

  /** Reads the next page of finished pods, unless all of them have been observed. */
  async readFinished(abort: AbortOptions): Promise<void> {
    const token = this.#nextFinished;
    if (this.#listed === undefined || (token === undefined && !this.#mayHaveMissedPods)) return;
    if (token === undefined) this.#mayHaveMissedPods = false;
    try {
      const { pods, next } = await this.pageAt(token, this.#listed.labelSelector, abort, FINISHED);
      for (const pod of pods) this.#observe(pod);
      if (this.#nextFinished === token) this.#nextFinished = next;
    } catch (error) {
      if (token === undefined) this.#mayHaveMissedPods = true;
      throw error;
    }
  }

  async get(name: string, abort: AbortOptions): Promise<Pod> {
    const pod = (await this.#get(`/${encodeURIComponent(name)}`, abort)) as Pod;
    this.#observe(pod);
    return pod;
  }

  /** Reads a pod that may have been deleted, and resumes a watch that has ended. */
  async refresh(name: string, abort: AbortOptions): Promise<void> {
    this.#observe((await this.#get(`/${encodeURIComponent(name)}`, abort, [404])) as Pod);
    this.#keepWatching();
  }

  stopWatching(): void {
    this.#watch?.stop();
    this.#watch = undefined;
    this.#listed = undefined;
    // Reset the throttling state, because another node may start with the same provider.
    this.#firstListAt = Infinity;
    this.#throttled = this.#throttledSince = undefined;
  }

  /**
   * Starts or renews the watch. A watch is needed because a deleted pod shows its terminated
   * containers only for a moment, which polling would miss.
   */
  #keepWatching(): void {
    if (this.#listed === undefined) return;
    if (this.#watch !== undefined && realTime.now() < this.#watch.until) return;
    this.#watch?.stop();
    if (this.#watchedVersion === undefined) this.#mayHaveMissedPods = true;
    const query = new URLSearchParams({
      labelSelector: this.#listed.labelSelector,
      resourceVersion: (this.#watchedVersion ??= this.#listed.version),
      watch: "true",
      // Bookmarks keep the version from expiring while no pod changes.
      allowWatchBookmarks: "true",
    });
    const stop = this.#api.watch(`${this.#path}?${query}`, {
      line: (line) => this.#onEvent(parse(line) ?? {}),
      end: (status) => {
        watch.isOpen = false;
        if (status === 410) this.#watchedVersion = undefined;
        if (status !== 403 && this.#watch === watch) this.#watch = undefined;
      },
    });
    const watch = { until: realTime.now() + WATCH_MS, isOpen: true, stop };
    this.#watch = watch;
  }

  #onEvent({ type, object }: ApiObject): void {
    if (type === "ERROR") {
      // The server cannot replay from this version, so the next watch starts at the latest list.
      this.#watchedVersion = undefined;
      return;
    }
    this.#watchedVersion = object?.metadata?.resourceVersion ?? this.#watchedVersion;
    if (type !== "BOOKMARK") this.#observe(object ?? {});
  }

  /**
   * Reads one page. If the response is too large, halves the size of this page and all later pages
   * until it fits.
   */
  async #page(
    query: URLSearchParams,
    abort: AbortOptions,
    accepted?: readonly number[],
  ): Promise<ApiObject> {
    for (;;) {
      query.set("limit", `${this.#pagePods}`);
      try {
        const page = await this.#get(`?${query}`, abort, accepted);
        this.#firstListAt = Math.min(this.#firstListAt, realTime.now());
        return page;
      } catch (error) {
        if (!(error instanceof OversizedAnswer) || this.#pagePods === 1) throw error;
        this.#pagePods = Math.ceil(this.#pagePods / 2);
      }
    }
  }

  get #path(): string {
    return `/api/v1/namespaces/${this.#namespace}/pods`;
  }

  /**
   * Sends a GET request. For an error status in `accepted`, returns only the metadata of the Status
   * object instead of throwing.
   */
  async #get(
    rest: string,
    abort: AbortOptions,
    accepted: readonly number[] = [],
  ): Promise<ApiObject> {
    if (this.#throttled !== undefined && realTime.now() < this.#throttled.until)
      throw this.#throttled.failure;
    const { status, text, retryAfter } = await this.#api.send(
      { method: "GET", path: this.#path + rest },
      abort,
    );
    const answer = parse(text);
    if (status === 200) this.#throttledSince = undefined;
    if (status === 200 && answer !== undefined) return answer;
    if (accepted.includes(status)) return { metadata: answer?.metadata ?? {} };
    const failure = this.#failure(status, String(answer?.message ?? text));
    if (status === 429) this.#throttled = { until: this.#retryAt(retryAfter), failure };
    throw failure;
  }

  /**
   * Returns when to retry after a 429. A starting node that gets no list becomes `alone`, and runs
   * every job. Its `aloneAfterMs` may be short, so it waits at most as long as the server has
   * already been limiting its requests.
   */
  #retryAt(retryAfter: string | undefined): number {
    const now = realTime.now();
    this.#throttledSince ??= now;
    const maxMs =
      now < this.#firstListAt + START_MS
        ? Math.min(now - this.#throttledSince, MAX_STARTING_RETRY_AFTER_MS)
        : MAX_RETRY_AFTER_MS;
    return now + Math.min((Number(retryAfter) || 1) * SECOND_MS, maxMs);
  }

  #failure(status: number, detail: string): ServiceFailure {
    const remedies: Record<number, string> = {
      400: "check the selector",
      401: "check that the service account exists, and that its token has not expired",
      403: `bind a Role in the namespace ${this.#namespace} to the service account, with the verbs watch, get and list on pods; or use the discovery "dns:NAME" for a headless service`,
      404: 'set POD_NAME to the name of this pod, or use the discovery "kubernetes:SELECTOR"',
      429: "the API server is limiting requests, so check its load and its API Priority and Fairness settings",
    };
    return new ServiceFailure({
      expected: `pods of the namespace ${this.#namespace}`,
      received: `status ${status} (${truncateText(detail, 300)})`,
      remedy: remedies[status] ?? "check the health of the API server",
    });
  }
}

function parse(text: string): ApiObject | undefined {
  try {
    return (JSON.parse(text) as ApiObject | null) ?? undefined;
  } catch {
    return undefined;
  }
}
