/**
 * Reports to systemd that a service of `Type=notify` is ready. Node.js cannot send datagrams to
 * systemd's socket, so the agent runs `systemd-notify`.
 * @module
 */
import { promisify } from "node:util";
import type { Environment } from "@hearsay/terminal";

/** The timeout is far below systemd's default start timeout of 90 s. */
const TIMEOUT_MS = 10_000;

export async function reportReady(
  env: Environment,
  status: string,
  logger: { error(details: object, message: string): void },
): Promise<void> {
  if (env["NOTIFY_SOCKET"] === undefined) return;
  const { execFile } = await import("node:child_process");
  try {
    const options = { env, timeout: TIMEOUT_MS };
    await promisify(execFile)("systemd-notify", ["--ready", `--status=${status}`], options);
  } catch (error) {
    logger.error(
      { err: error },
      "systemd-notify failed, so systemd does not know that this agent is ready, and will stop it; install it or set Type=exec",
    );
  }
}
