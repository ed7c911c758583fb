/**
 * Sends requests to the Kubernetes API server, authenticated as a service account.
 * @module
 */
import crypto from "node:crypto";
import type { ClientRequest, IncomingMessage } from "node:http";
import https from "node:https";
import type { Agent } from "node:https";
import type { PeerCertificate } from "node:tls";
import { describeThrown, later, waitFor } from "../../../core/kernel/index.ts";
import type { AbortOptions, Waiter } from "../../../core/kernel/index.ts";
import { NodeClock } from "../clock.ts";
import { ServiceFailure } from "./service-failure.ts";
import type { KubernetesTarget } from "./kubernetes-options.ts";
import { readAccountFile } from "./service-account.ts";

export interface ApiRequest {
  readonly method: "GET" | "POST" | "PUT";
  readonly path: string;
  readonly body?: object;
}

export interface ApiAnswer {
  readonly status: number;
  readonly text: string;
  /** The header `Retry-After`, which Kubernetes gives in seconds. */
  readonly retryAfter?: string | undefined;
}

export interface WatchListener {
  line(line: string): void;
  /**
   * Called when the response has ended or failed, possibly twice. `status` is `undefined` if no
   * response arrived.
   */
  end(status: number | undefined): void;
}

/**
 * The size in bytes of a response from the Kubernetes API server. A longer response is an error. By
 * default, etcd stores at most 1.5 MiB for one object.
 */
const MAX_API_ANSWER_BYTES = 2 * 1024 * 1024;

/**
 * Load balancers drop idle connections silently, usually after a minute, so hearsay closes them
 * after half that time.
 */
const IDLE_MS = 30_000;

const WRONG_HOST = "ERR_TLS_CERT_ALTNAME_INVALID";

/** The error for a response that exceeds `MAX_API_ANSWER_BYTES`. */
export class OversizedAnswer extends ServiceFailure {
  constructor(server: string) {
    super({
      expected: `an answer from ${server}`,
      received: `more than ${MAX_API_ANSWER_BYTES} bytes`,
      remedy: "make the object smaller, for example by removing large annotations",
    });
  }
}

export class KubernetesApi {
  readonly #target: KubernetesTarget;
  /** The agent's idle connections do not keep the process alive. */
  readonly #agent: Agent;

  constructor(target: KubernetesTarget) {
    this.#target = target;
    const ipv6 = /^https:\/\/\[(.+)\]/u.exec(target.server)?.[1];
    const identity = ipv6 && {
      checkServerIdentity: (_: string, cert: PeerCertificate) => checkIpv6Identity(ipv6, cert),
    };
    this.#agent = new https.Agent({ keepAlive: true, timeout: IDLE_MS, ...identity });
  }

  /** @throws ServiceFailure if no response arrives, or the signal's reason if the signal aborts */
  send(request: ApiRequest, { signal }: AbortOptions): Promise<ApiAnswer> {
    const { server, timeoutMs } = this.#target;
    const clock = new NodeClock();
    const onTimeout = (): never => {
      throw connectionError(new Error(`no answer in ${timeoutMs} ms`), server);
    };
    const start = ({ resolve, reject }: Waiter<ApiAnswer>): (() => void) => {
      const sent = this.#begin(request);
      let isPending = true;
      answerTo(sent, server)
        .finally(() => (isPending = false))
        .then(resolve, (cause) => reject(connectionError(cause, server)));
      return () => void (isPending && sent.destroy());
    };
    const deadline = { clock, at: later(clock.now(), timeoutMs), onTimeout };
    return waitFor(start, { signal, deadline });
  }

  /**
   * Reads an endless response line by line. The connection does not keep the process alive.
   * @returns a function that ends the watch
   * @throws ServiceFailure if the files of the service account cannot be read
   */
  watch(path: string, listener: WatchListener): () => void {
    const request = this.#begin({ method: "GET", path });
    let status: number | undefined;
    const read = async (response: IncomingMessage): Promise<void> => {
      status = response.statusCode;
      let rest = "";
      for await (const chunk of response.setEncoding("utf8") as AsyncIterable<string>) {
        const lines = (rest + chunk).split("\n");
        rest = lines.pop() as string;
        if (rest.length > MAX_API_ANSWER_BYTES) return;
        if (status === 200) for (const line of lines) listener.line(line);
      }
    };
    const end = (): void => listener.end(status);
    request.on("socket", (socket) => socket.unref());
    request.on("error", end);
    request.once("response", (response) => void read(response).then(end, end));
    return () => void request.destroy();
  }

  #begin({ method, path, body }: ApiRequest): ClientRequest {
    const { server, serviceAccountDirectory } = this.#target;
    // Read both files for every request, because Kubernetes replaces them while the pod runs.
    const token = readAccountFile(serviceAccountDirectory, "token");
    const ca = readAccountFile(serviceAccountDirectory, "ca.crt");
    try {
      const request = https.request(server + path, {
        method,
        agent: this.#agent,
        ca,
        // Always verify, so that NODE_TLS_REJECT_UNAUTHORIZED=0 cannot leak the token to another
        // server.
        rejectUnauthorized: true,
        headers: {
          accept: "application/json",
          authorization: `Bearer ${token}`,
          "content-type": "application/json",
          "user-agent": "hearsay",
        },
      });
      return request.end(body && JSON.stringify(body));
    } catch (cause) {
      throw connectionError(cause, server);
    }
  }
}

/**
 * Replaces the host name check, which in some versions of Node.js rejects every IPv6 address. TLS
 * has already verified the certificate chain at this point.
 * @see https://github.com/nodejs/node/issues/64144
 */
function checkIpv6Identity(ip: string, { raw }: PeerCertificate): Error | undefined {
  try {
    if (new crypto.X509Certificate(raw).checkIP(ip) !== undefined) return undefined;
  } catch (error) {
    return error as Error;
  }
  const error = new Error(`the certificate does not list the address ${ip}`);
  return Object.assign(error, { code: WRONG_HOST });
}

function answerTo(request: ClientRequest, server: string): Promise<ApiAnswer> {
  return new Promise((resolve, reject) => {
    request.on("error", reject);
    request.once("response", (response: IncomingMessage) => {
      textOf(response, server).then(
        (text) =>
          resolve({
            status: response.statusCode ?? 0,
            text,
            retryAfter: response.headers["retry-after"],
          }),
        reject,
      );
    });
  });
}

async function textOf(response: AsyncIterable<Buffer>, server: string): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of response) {
    bytes += chunk.length;
    if (bytes > MAX_API_ANSWER_BYTES) throw new OversizedAnswer(server);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString();
}

function connectionError(cause: unknown, server: string): Error {
  if (cause instanceof OversizedAnswer) return cause;
  const { message, code } = describeThrown(cause);
  let remedy =
    "check that the API server runs, and that no NetworkPolicy blocks the pod's access to it";
  if (code === WRONG_HOST) {
    remedy =
      "set the option server to a name in its certificate, such as https://kubernetes.default.svc";
  } else if (/CERT|SIGNATURE/u.test(String(code))) {
    remedy = "check that ca.crt of the service account belongs to this server";
  }
  const received = code === undefined ? `"${message}"` : `"${message}" (${code})`;
  return new ServiceFailure({ expected: `an answer from ${server}`, received, remedy, cause });
}
