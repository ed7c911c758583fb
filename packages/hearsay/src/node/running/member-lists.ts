/**
 * Reads the member list of another member without changing the state of either side.
 *
 *     this node ── a state with one row: ──────────────▶ too old to be an update
 *                  the other member, at incarnation 0
 *               ◀─ the member's whole state ────────────
 *                  (not passed to this node's machine)
 *
 * A real push/pull exchange would merge both lists, and each side would refute what the other side
 * believes about it. Because of the row, the request is refused if a different node has that
 * address, or if the member has a new cluster name. memberlist and Serf nodes answer this request
 * too.
 * @module
 */
import { joined, StreamEnvelope, StreamInflater, TYPE_BYTE } from "../../core/codec/index.ts";
import {
  addressParts,
  channelBit,
  HAS_HANDSHAKE,
  includesChannels,
  DecodeError,
  HearsayError,
  later,
  LazySet,
  waitFor,
} from "../../core/kernel/index.ts";
import type { Incarnation } from "../../core/kernel/index.ts";
import {
  channelsIn,
  NODE_STATE,
  StateWriter,
  StreamMessageReader,
} from "../../gossip/swim/index.ts";
import type { MembershipConfig, MemberView } from "../../gossip/swim/index.ts";
import { noop } from "../../runtime/noop.ts";
import { DialedStream } from "../../runtime/driver/dialed-stream.ts";
import type { HostIo } from "../../runtime/driver/host-effects.ts";
import type { Pacer } from "../../runtime/driver/pacer.ts";
import type { MachineDriver } from "../../runtime/driver/driver.ts";

// Each read holds a whole member list in memory.
/**
 * The number of member lists that `seenBy` reads concurrently. Further calls are refused with
 * `ERR_QUEUE_FULL`.
 */
const MAX_MEMBER_LISTS = 32;

export class MemberLists {
  readonly #pacer: Pacer;
  readonly #io: HostIo;
  /** For each in-flight request, a function that fails it. */
  readonly #open = new LazySet<(reason: string) => void>();

  constructor(driver: Pick<MachineDriver, "direct" | "onStop">) {
    this.#pacer = driver.direct.pacer;
    this.#io = driver.direct.io;
    driver.onStop(() => this.#close());
  }

  /** Returns the sorted names of the members that the given member considers alive. */
  async read(
    { name, address, meta, versions }: MemberView,
    config: MembershipConfig,
  ): Promise<string[]> {
    if (this.#open.size >= MAX_MEMBER_LISTS) {
      const message = `${MAX_MEMBER_LISTS} members are being asked for their lists; try again later`;
      throw new HearsayError("ERR_QUEUE_FULL", message);
    }
    const { transport, clock, streams = new StreamEnvelope() } = this.#io;
    const hasHandshake = includesChannels(channelsIn(meta), channelBit(HAS_HANDSHAKE));
    const reader = new StreamMessageReader(config);
    const noList = (reason: string): HearsayError => {
      return new HearsayError("ERR_JOIN", `${name} at ${address} sent no list: ${reason}`);
    };
    const onTimeout = (): never => {
      throw noList("timedOut");
    };
    const deadline = { clock, at: later(clock.now(), config.streamTimeoutMs), onTimeout };
    return waitFor<string[]>(
      ({ resolve, reject }) => {
        const fail = (reason: string): void => reject(noList(reason));
        const take = (plain: Uint8Array): void => {
          const message = reader.push(plain);
          if (message === undefined) return;
          if (message.type !== "state")
            return fail("error" in message ? message.error : "malformed");
          if (!message.rows.some((row) => row.name === name)) return fail("another node is there");
          const alive = message.rows.filter(({ state }) => state === NODE_STATE.alive);
          resolve(alive.map((row) => row.name).sort());
        };
        let inflater: StreamInflater | false | undefined;
        const attempt = (step: () => void): void => {
          try {
            if (this.#open.has(fail)) step();
          } catch (error) {
            if (!(error instanceof DecodeError)) throw error;
            fail(error.message);
          }
        };
        const read = this.#pacer.reader(fail, (plain) =>
          attempt(() => {
            inflater ??= plain[0] === TYPE_BYTE.compress && new StreamInflater();
            if (inflater) inflater.push(plain, take);
            else take(plain);
          }),
        );
        const handshake = hasHandshake ? "required" : "optional";
        const dial: DialedStream = new DialedStream(transport, streams, address, handshake, {
          opened: noop,
          writable: noop,
          ended: () => this.#pacer.run(fail, () => fail("closed")),
          failed: (reason, code) => this.#pacer.run(fail, () => fail(code ?? reason)),
          chunk: (bytes) =>
            attempt(() => {
              const plain = dial.wrapped.open(bytes);
              if (plain.length > 0) read(plain);
            }),
        });
        this.#open.add(fail);
        const { ip: addr, port } = addressParts(address);
        const incarnation = 0 as Incarnation;
        const aliveClaim = { incarnation, node: name, addr, port, meta, versions };
        const row = {
          aliveClaim: { type: "alive", ...aliveClaim },
          incarnation,
          state: "alive",
        } as const;
        const state = new StateWriter([row], 1, false).next().encode();
        // Without the final message from `finish()`, the peer would treat the stream as truncated.
        dial.whenReady(() => {
          const { stream, wrapped } = dial;
          stream.write(joined([wrapped.seal(state) as Uint8Array, wrapped.finish()]));
        });
        return () => {
          this.#open.delete(fail);
          dial.wrapped.close();
          dial.stream.finish();
          dial.stream.abort();
        };
      },
      { deadline },
    );
  }

  #close(): void {
    for (const fail of this.#open) fail("this node has stopped");
  }
}
