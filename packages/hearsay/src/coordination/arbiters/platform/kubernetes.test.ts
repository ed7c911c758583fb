/** What needs no API server. `interop/kubernetes-arbiter.test.ts` has the rest. */
import * as fc from "fast-check";
import { afterEach, expect, test, vi } from "vitest";
import { ServiceFailure } from "../../../runtime/platform/services/service-failure.ts";
import { kubernetesArbiter } from "./kubernetes.ts";
import { failureReasonOf, recordOf } from "./lease-answers.ts";
import { leaseName } from "./lease-name.ts";

/** This folder has no token, so no request is sent. */
const PLACE = {
  server: "https://127.0.0.1:1",
  namespace: "shop",
  serviceAccountDirectory: import.meta.dirname,
};

afterEach(() => void vi.unstubAllEnvs());

test.each([
  ["namspace", { namspace: "a" }],
  ["namespace", { namespace: "../a" }],
  ["server", { server: "http://127.0.0.1:1" }],
  ["server", { server: "https://127.0.0.1:1/path" }],
  ["server", { server: "127.0.0.1:1" }],
  ["serviceAccountDirectory", { serviceAccountDirectory: "" }],
  ["timeoutMs", { timeoutMs: 0 }],
  ["cluster", { cluster: 1 }],
])("the option %s is checked: %j", (option, options) => {
  expect(() => kubernetesArbiter({ ...PLACE, ...options } as never)).toThrow(
    expect.objectContaining({ code: "ERR_OPTION", option }),
  );
});

test("outside of a pod, the errors name what is missing", async () => {
  vi.stubEnv("KUBERNETES_SERVICE_HOST", "");
  expect(() => kubernetesArbiter({ ...PLACE, server: undefined })).toThrow(
    "run the program in a pod",
  );
  expect(() => kubernetesArbiter({ ...PLACE, namespace: undefined })).toThrow("automount");
  await expect(kubernetesArbiter(PLACE).read("a")).rejects.toMatchObject({
    code: "ERR_ARBITER",
    expected: expect.stringContaining("token"),
  });
});

test("any name gives a valid name of a Lease, in a form that does not change", async () => {
  expect(leaseName("shop", "hearsay.locks")).toMatchInlineSnapshot(
    `"hearsay-shop-hearsay-locks-751511b5cae0eba3d0e25018fef6fa6f"`,
  );
  expect(leaseName("a", "b-c")).not.toBe(leaseName("a-b", "c"));
  const unit = fc.oneof(fc.nat(0x7f), fc.nat(0xff_ff));
  const text = fc.array(unit, { size: "medium" }).map((units) => String.fromCharCode(...units));
  await fc.assert(
    fc.property(text, text, (cluster, name) => {
      expect(leaseName(cluster, name)).toMatch(/^[a-z][a-z\d-]{0,61}[a-z\d]$/u);
    }),
  );
});

test.each([
  [404, "<h1>Not Found</h1>"],
  [200, "null"],
  [200, '{ "metadata": { "uid": "u", "resourceVersion": "1" } }'],
])("status %d with %s is neither a record nor its absence", (status, text) => {
  expect(failureReasonOf({ status, text })).toBeUndefined();
  expect(() => recordOf({ status, text }, "shop", "a")).toThrow(ServiceFailure);
});
