/** A client that speaks socket.io's protocol to real servers without a network, and reconnects as socket.io-client does. */
import { EventEmitter } from "node:events";
import type { Server, Socket } from "socket.io";

interface Wire extends EventEmitter {
  readyState: string;
  close(): void;
}

export class ReturningClient {
  /** The first argument of each event. */
  readonly got: unknown[] = [];
  /** `undefined` until the server has confirmed the connection. */
  recovered: boolean | undefined;
  /** How many more packets get through before the connection breaks silently. */
  capacity: number = Infinity;
  offset: string | undefined;
  pid: string | undefined;
  id = "";
  readonly #nsp: string;
  #server: Server | undefined;
  #wire: Wire | undefined;

  constructor(nsp = "/") {
    this.#nsp = nsp;
  }

  get socket(): Socket {
    return this.#server?.of(this.#nsp).sockets.get(this.id) as Socket;
  }

  get isOpen(): boolean {
    return this.#wire?.readyState === "open";
  }

  /** Abandons an earlier connection without telling its server. */
  connect(server: Server, capacity: number = Infinity): this {
    const wire: Wire = Object.assign(new EventEmitter(), {
      protocol: 4,
      readyState: "open",
      request: { headers: {}, connection: {} },
      transport: { writable: true },
      write: (text: string) => void (this.#wire === wire && this.#receive(text)),
      close() {
        wire.readyState = "closed";
        wire.emit("close", "transport close");
      },
    });
    this.#server = server;
    this.#wire = wire;
    this.recovered = undefined;
    this.capacity = capacity;
    server["onconnection"](wire);
    const auth = this.pid === undefined ? {} : { pid: this.pid, offset: this.offset };
    wire.emit("data", `0${this.#nsp},${JSON.stringify(auth)}`);
    return this;
  }

  drop(): void {
    this.#wire?.close();
  }

  #receive(text: string): void {
    if (!this.isOpen || this.capacity-- <= 0) return;
    const body = JSON.parse(text.slice(text.search(/[[{]/u)));
    if (text.startsWith("0")) {
      this.recovered = body.pid !== undefined && body.pid === this.pid;
      [this.id, this.pid] = [body.sid, body.pid];
    } else if (text.startsWith("2")) {
      this.got.push(body[1]);
      if (typeof body.at(-1) === "string") this.offset = body.at(-1);
    }
  }
}
