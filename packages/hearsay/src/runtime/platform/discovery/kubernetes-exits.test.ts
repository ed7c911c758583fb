import fs from "node:fs";
import { expect, test, vi } from "vitest";
import { mayRun, ownContainer, PodHistory } from "./kubernetes-exits.ts";
import type { Pod } from "./kubernetes-exits.ts";

const RUNNING_AT = Date.parse("2026-01-01T12:00:00.500Z");
const [BEFORE, SAME, AFTER] = ["11:59:00", "12:00:00", "12:00:02"].map((at) => `2026-01-01T${at}Z`);
const running = (startedAt = "") => ({ running: { startedAt } });
const terminated = (finishedAt: string | null = null) => ({ terminated: { finishedAt } });

/** A pod with the container `app`, the sidecar `proxy`, and an init container that has finished. */
function podOf(app: object, proxy: object = { state: running(BEFORE) }, uid = "u1"): Pod {
  return {
    metadata: { name: "shop-0", uid },
    spec: {
      containers: [{ name: "app" }],
      initContainers: [{ name: "migrate" }, { name: "proxy", restartPolicy: "Always" }],
    },
    status: {
      containerStatuses: [{ name: "app", ...app }],
      initContainerStatuses: [
        { name: "migrate", state: terminated(BEFORE) },
        { name: "proxy", ...proxy },
      ],
    },
  };
}

function hasExited(container: string, ...pods: Pod[]): boolean {
  const history = new PodHistory();
  for (const pod of pods) history.observe(pod);
  return history.hasExited({ uid: "u1", container, runningAt: RUNNING_AT });
}

test.each([
  ["has terminated", { state: terminated(AFTER) }, true],
  ["has restarted", { state: running(AFTER) }, true],
  ["waits after a crash", { state: {}, lastState: terminated(AFTER) }, true],
  ["runs", { state: running(SAME), lastState: terminated(SAME) }, false],
  ["still shows the terminated predecessor", { state: terminated(SAME) }, false],
  ["was lost by the kubelet", { state: terminated(null) }, false],
])("a process whose container %s: %j proves an exit: %s", (_, status, expected) => {
  expect(hasExited("app", podOf(status))).toBe(expected);
});

test("the restart of a sidecar proves nothing about the application, nor the reverse", () => {
  const [runs, ended] = [{ state: running(SAME) }, { state: terminated(AFTER) }];
  expect(hasExited("app", podOf(runs, ended))).toBe(false);
  expect(hasExited("proxy", podOf(ended, runs))).toBe(false);
  const unknown = [podOf(runs, ended), podOf(ended, runs), podOf(ended, ended)];
  expect(unknown.map((pod) => hasExited("", pod))).toEqual([false, false, true]);
});

test("a new pod with the same name proves nothing, and a late answer revokes nothing", () => {
  const runs = podOf({ state: running(SAME) });
  expect(hasExited("app", runs, podOf({ state: running(AFTER) }, undefined, "u2"))).toBe(false);
  expect(hasExited("app", podOf({ state: terminated(AFTER) }), runs)).toBe(true);
});

test("a running sidecar does not make its pod an instance", () => {
  const pod = podOf({ state: terminated(AFTER) });
  expect(["app", "", "proxy"].map((name) => mayRun(pod, name))).toEqual([false, false, true]);
});

test("the name of the own container is in the path of its termination log", () => {
  const pod = "/var/lib/kubelet/pods/0c1e8d6e-5f0a-4a57-9d0b-3c1f5b7a2e11";
  const read = vi.spyOn(fs, "readFileSync");
  read.mockReturnValueOnce(
    `1 0 8:1 ${pod}/etc-hosts /etc/hosts rw - ext4 /dev/sda1 rw\n` +
      `2 0 8:1 ${pod}/containers/web-1/5f0c91ab /dev/termination-log rw - ext4 /dev/sda1 rw\n`,
  );
  read.mockReturnValueOnce("1 0 0:1 / /dev/termination-log rw - 9p none rw\n");
  const names = [ownContainer(), ownContainer()];
  read.mockRestore();
  expect(names).toEqual(["web-1", ""]);
});
