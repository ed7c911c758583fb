/**
 * Connects the `Exits` machine to the sources of evidence about processes: the kernel and the
 * discovery provider.
 * @module
 */
import {
  truncateText,
  describeThrown,
  HearsayError,
  later,
  LazyMap,
} from "../../../core/kernel/index.ts";
import type { Address, Discovery } from "../../../core/kernel/index.ts";
import { ANSWER_MS } from "../../bootstrap/protocol/index.ts";
import { formatProcessId, isDescription, parseProcessId } from "../protocol/index.ts";
import type { ExitsCommand } from "../protocol/index.ts";
import type { HostProcess, Ports } from "../../../runtime/host/clock.ts";

export interface ExitWitnessesOptions extends Pick<Ports, "clock" | "rng" | "process"> {
  readonly provider: Discovery | undefined;
  /**
   * The address that the node has bound. It is `undefined` with a custom transport, because the
   * kernel may not guarantee exclusive use of such an address.
   */
  readonly bound: Address | undefined;
  readonly address: Address;
  command(command: ExitsCommand): void;
  /** Emits a `trouble` event that may repeat. `key` identifies repetitions of the same problem. */
  trouble(key: string, error: HearsayError): void;
}

/** The bound is 2^32. A token consists of two random numbers below this bound. */
const TOKEN_BOUND = 0x1_0000_0000;

export class ExitWitnesses {
  readonly #options: ExitWitnessesOptions;
  readonly #host: HostProcess | undefined;
  /** The pending calls to the provider. Maps each process id to a function that aborts the call. */
  readonly #calls = new LazyMap<string, () => void>();
  #isNamed = false;
  #hasExited = false;

  constructor(options: ExitWitnessesOptions) {
    this.#options = options;
    this.#host = options.process?.(options.address, options.bound);
  }

  /**
   * Assigns an id to this process, unless it already has one.
   * @param mayWait whether to postpone the assignment if the provider cannot describe the process
   * yet
   */
  name(mayWait: boolean): void {
    if (this.#isNamed) return;
    const platform = this.#description();
    if (platform === undefined && mayWait) return;
    const { rng, command } = this.#options;
    const draw = (): string => rng.below(TOKEN_BOUND).toString(16).padStart(8, "0");
    const { token = draw() + draw(), socket = "", kernel = "" } = this.#host ?? {};
    this.#isNamed = true;
    const process = formatProcessId({ token, socket, kernel, platform: platform ?? "" });
    command({ type: "name", process });
  }

  /** Checks whether a process has exited, and reports a confirmed exit to the `Exits` machine. */
  check(process: string): void {
    const { provider, command } = this.#options;
    // With seeds instead of a provider, only the failure detector detects crashes, as in
    // memberlist.
    if (provider === undefined) return;
    const { kernel, platform } = parseProcessId(process);
    if (kernel !== "" && this.#host?.hasExited?.(kernel) === true) {
      command({ type: "confirm", process });
    } else if (platform !== "" && provider.hasExited !== undefined && !this.#calls.has(process)) {
      void this.#askProvider(provider, process, platform);
    }
  }

  /** Announces this node's exit. It must be the machine's last input. */
  announceExit(): void {
    if (this.#hasExited) return;
    this.#hasExited = true;
    for (const abort of this.#calls.values()) abort();
    this.#options.command({ type: "announce" });
  }

  /**
   * Returns the provider's description of this process, or `undefined` if it is not available yet.
   */
  #description(): string | undefined {
    const { provider, trouble } = this.#options;
    if (provider?.describeProcess === undefined) return "";
    try {
      const description = provider.describeProcess();
      if (description === undefined || isDescription(description)) return description;
      throw new Error("describeProcess() must return undefined or a string of at most 160 bytes");
    } catch (cause) {
      trouble("describe", witnessFailed(provider, cause));
      return "";
    }
  }

  async #askProvider(provider: Discovery, process: string, description: string): Promise<void> {
    const { clock, command, trouble } = this.#options;
    const call = new AbortController();
    const end = (): void => {
      if (call.signal.aborted) return;
      cancel();
      this.#calls.delete(process);
      call.abort();
    };
    const cancel = clock.wake(later(clock.now(), ANSWER_MS), () => {
      end();
      trouble("exits", witnessFailed(provider, new Error(`no answer within ${ANSWER_MS} ms`)));
    });
    this.#calls.set(process, end);
    try {
      const hasExited = await provider.hasExited?.(description, { signal: call.signal });
      if (hasExited === true && !this.#hasExited) command({ type: "confirm", process });
    } catch (cause) {
      if (!call.signal.aborted) trouble("exits", witnessFailed(provider, cause));
    } finally {
      end();
    }
  }
}

function witnessFailed({ name }: Discovery, cause: unknown): HearsayError {
  const message = `discovery by ${name} cannot report exits of processes: ${truncateText(describeThrown(cause).message, 1000)}. Until it can, the jobs and locks of a crashed instance move only when their leases expire`;
  return new HearsayError("ERR_DISCOVERY", message, { cause });
}
