/** Agents as processes of their own, which end with their test. */
import { expect, onTestFinished } from "vitest";
import { Command, memberStates, until } from "@hearsay/terminal/test/processes";

export interface Ready {
  readonly ready: true;
  readonly name: string;
  readonly address: string;
  readonly http: string;
  readonly pid: number;
}

interface Started {
  readonly agent: Command;
  readonly ready: Ready;
}

/**
 * Unencrypted and without a token, with the preset `lan`. A test that waits for a death passes
 * `--preset local`.
 */
export function startAgent(name: string, ...more: string[]): Promise<Started> {
  return startBareAgent(name, "--secret", "false", ...more);
}

/** With the generated secret and token. */
export async function startBareAgent(name: string, ...more: string[]): Promise<Started> {
  const own = ["--name", name, "--bind", "127.0.0.1:0", "--http", "127.0.0.1:0"];
  const agent = new Command(["agent", ...own, "--ready-json", ...more]);
  return { agent, ready: JSON.parse(await agent.killedBy(onTestFinished).firstLine()) };
}

/** Waits until the agent sees a member in this state. */
export function sees({ http }: Ready, name: string, state: string): Promise<void> {
  return until(async () => expect((await memberStates(http))[name]).toBe(state));
}

/** Waits until one of two agents watches the other, so that a kill is detected as a crash. */
export async function watches({ http }: Ready): Promise<void> {
  const stats = async (): Promise<unknown> => (await fetch(`http://${http}/v1/stats`)).json();
  await expect.poll(stats).toMatchObject({ streams: 2, links: 0 });
  // A watch counts only after its ping is answered. The examination's pings are answered later.
  const examination = await fetch(`http://${http}/v1/examination`, { method: "POST" });
  expect(examination.status, await examination.text()).toBe(200);
}
