/**
 * Gives the generated secret to a node on loopback whose program has given no secret.
 *
 * Invariant: a node is unencrypted only with `secret: false`. Local discovery makes its own choice
 * first, because it can see that the application already runs unencrypted.
 * @see docs/internals/discovery.md#the-generated-secret
 * @module
 */
import { SECOND_MS } from "../../core/kernel/index.ts";
import type { AbortSignalLike } from "../../core/kernel/index.ts";
import type { Ports } from "../host/clock.ts";
import { generatedSecret, restoreSecret } from "./discovery/local-secret.ts";
import { inLoadContext } from "./load-context.ts";
import { isLoopback } from "./network.ts";
import { realTime } from "./real-time.ts";

/** The interval at which local discovery restores the file too. */
const RESTORE_MS = 5 * SECOND_MS;

interface Options {
  readonly bind?: string;
  readonly secret?: unknown;
  readonly encryption?: unknown;
  readonly transport?: unknown;
}

/**
 * Returns the options and the ports with which to construct the node.
 * @throws HearsayError `ERR_KEY` if the file of the secret is unusable
 */
export function withLoopbackSecret<Given extends Options>(
  options: Given,
  ports: Ports,
): [Given, Ports] {
  const { bind, encryption, transport } = options;
  const hasChosen = [options.secret, encryption, transport].some((one) => one !== undefined);
  if (hasChosen || typeof bind !== "string" || !isLoopback(bind)) return [options, ports];
  const { secret, path } = generatedSecret();
  const mismatch = `it does not use the generated secret in ${path}, which this node uses because it has no secret. If the two run in different containers or as different users, give both the same HEARSAY_SECRET. To join unencrypted members, such as Serf or hearsay 0.9, add \`secret: false\` or set HEARSAY_SECRET to false, and keep the node on loopback with \`bind\``;
  const keepUntil = (signal: AbortSignalLike): void => {
    const timer = inLoadContext(() => realTime.setInterval(restoreSecret, RESTORE_MS, secret));
    timer.unref();
    signal.addEventListener("abort", () => realTime.clearInterval(timer));
  };
  return [
    { ...options, secret },
    { ...ports, generatedSecret: { mismatch, keepUntil } },
  ];
}
