/** Values that a program sends on a channel before its node knows the cluster. */
import { expect, test } from "vitest";
import type { ChannelsCommand } from "../protocol/index.ts";
import { ReliableChannel } from "./reliable-channel.ts";
import { Calls } from "../../../runtime/calls/calls.ts";

test("those for a member that goes down are lost, and never reach its next process", async () => {
  const commands: ChannelsCommand[] = [];
  const troubles: Error[] = [];
  let isReady = false;
  const machine = { conversationsOf: () => [], refusalOf: () => undefined };
  const channel = new ReliableChannel(
    "jobs",
    {},
    {
      calls: new Calls({ now: () => expect.unreachable(), afterIo: () => expect.unreachable() }),
      self: () => "a",
      machine: () => machine as never,
      isReady: () => isReady,
      command: (command) => void commands.push(command),
      clock: { now: () => expect.unreachable(), wake: () => expect.unreachable() },
      threw: () => expect.unreachable(),
      trouble: (error) => void troubles.push(error),
      closed: () => expect.unreachable(),
    },
  );
  for (const member of ["b", "c", "b"]) await channel.send(member, 1);
  channel.deliver({
    type: "channelDown",
    name: "jobs",
    member: "b",
    reason: "dead",
    wasUp: true,
    lost: 0,
  });
  isReady = true;
  channel.wake();
  expect(commands.filter(({ type }) => type === "send")).toMatchObject([{ to: "c" }]);
  const message =
    "channel jobs: b has not confirmed the last 2 of its values: it was declared dead";
  expect(troubles).toMatchObject([{ code: "ERR_SEND", message }]);
  await expect(channel.flush("b")).rejects.toThrow(message);
});
