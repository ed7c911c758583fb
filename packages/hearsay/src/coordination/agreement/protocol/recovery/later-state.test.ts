import { expect, test } from "vitest";
import { takeChange } from "../group/follower.ts";
import { setRecord } from "../replicated-state.ts";
import { onMemberLost, onRingMessage } from "../ring-inputs.ts";
import { LedRing, SAMPLE_RECORD } from "../test/led-ring.ts";
import { laterStateHolder, noteChange } from "./later-state.ts";

test.for(["status", "canvass"] as const)(
  "a later state in a %s counts until its holder is lost or this node has caught up",
  (type) => {
    const step = new LedRing().leaderless();
    const position = { ...step.replicated.position, term: 2 };
    onRingMessage(step, "b", { ...step.status("b", { position }), type });
    onMemberLost(step, "c");
    expect(laterStateHolder(step.ring)).toBe("b");
    expect(
      laterStateHolder({ ...step.ring, replicated: { ...step.replicated, position } }),
    ).toBeUndefined();
    onMemberLost(step, "b");
    expect(laterStateHolder(step.ring)).toBeUndefined();
  },
);

test.for([
  [2000, 8001, 1],
  [2000, 8000, 0],
  [2, 8001, 0],
] as const)(
  "a snapshot of term %i after a write at %i ms reports %i losses",
  ([term, ms, losses]) => {
    const step = new LedRing().following("b");
    takeChange(step.at(ms), step.change({ records: [SAMPLE_RECORD] }));
    noteChange(step, step.change({ baseId: 0, position: { ...step.replicated.position, term } }));
    expect(step.eventsOf("ringMemoryLost")).toHaveLength(losses);
  },
);

test.for([
  [0, 9, true],
  [1, 9, false],
  [0, 1, false],
] as const)(
  "a ring that continued version %i in term %i has passed over this replicated state: %s",
  ([version, term, isLost]) => {
    const step = new LedRing().following("b");
    step.ring.committed = undefined;
    setRecord(step.replicated, SAMPLE_RECORD);
    noteChange(
      step,
      step.change({
        baseId: 0,
        origin: { term, position: { ...step.replicated.position, version } },
      }),
    );
    expect(step.events).toMatchObject(
      isLost ? [{ records: [SAMPLE_RECORD] }, { cause: "recoveredApart", names: ["b"] }] : [],
    );
  },
);
