/** What the arbiter sends to the API server, and what it makes of the answers. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { rootCertificates } from "node:tls";
import { expect, test } from "vitest";
import { apiServer } from "../../../runtime/platform/test/api-server.ts";
import { kubernetesArbiter } from "./kubernetes.ts";
import { leaseName } from "./lease-name.ts";

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";
const LEASE = {
  metadata: { uid: "u", resourceVersion: "7", annotations: { "hearsay/value": "v" } },
};
const name = leaseName("", "jobs");

test("a first swap creates the Lease, and a later one names its uid and version", async () => {
  const { options, calls } = await apiServer(() => [200, LEASE]);
  const arbiter = kubernetesArbiter(options);
  expect(await arbiter.swap("jobs", undefined, "v")).toBe("u/7");
  expect(await arbiter.swap("jobs", "u/6", "v")).toBe("u/7");
  const annotations = { "hearsay/name": "jobs", "hearsay/value": "v" };
  expect(calls).toMatchObject([
    { method: "POST", body: { kind: "Lease", metadata: { name, annotations } } },
    { method: "PUT", body: { metadata: { name, annotations, uid: "u", resourceVersion: "6" } } },
  ]);
  expect(calls.map(({ url }) => url.pathname)).toEqual([LEASES, `${LEASES}/${name}`]);
});

test("two swaps of one value differ, so that each gets a new version", async () => {
  const { options, calls } = await apiServer(() => [200, LEASE]);
  for (let i = 0; i < 2; i++) await kubernetesArbiter(options).swap("jobs", "u/6", "v");
  expect(calls[0]?.body).not.toEqual(calls[1]?.body);
});

test.each([
  [undefined, "AlreadyExists"],
  ["u/6", "Conflict"],
])("a swap of the version %s is lost if the server says %s", async (version, reason) => {
  const { options } = await apiServer(() => [409, { reason }]);
  expect(await kubernetesArbiter(options).swap("jobs", version, "v")).toBeUndefined();
});

test("a swap of a version that no Lease can have is lost without a request", async () => {
  const { options, calls } = await apiServer(() => [200, LEASE]);
  expect(await kubernetesArbiter(options).swap("jobs", "7", "v")).toBeUndefined();
  expect(calls).toEqual([]);
});

test("each request has the latest token", async () => {
  const { options, calls } = await apiServer(() => [200, LEASE]);
  const arbiter = kubernetesArbiter(options);
  expect(await arbiter.read("jobs")).toEqual({ version: "u/7", value: "v" });
  writeFileSync(join(options.serviceAccountDirectory, "token"), "second\n");
  await arbiter.read("jobs");
  expect(calls.map(({ authorization }) => authorization)).toEqual([
    "Bearer first",
    "Bearer second",
  ]);
});

test("a server that the service account does not trust gets no token", async () => {
  const { options, calls } = await apiServer(() => [200, LEASE]);
  writeFileSync(join(options.serviceAccountDirectory, "ca.crt"), rootCertificates[0] as string);
  await expect(kubernetesArbiter(options).read("jobs")).rejects.toMatchObject({
    code: "ERR_ARBITER",
    message: expect.stringContaining("check that ca.crt of the service account belongs"),
  });
  expect(calls).toEqual([]);
});

test("a call without an answer fails after timeoutMs", async () => {
  const { options } = await apiServer(() => undefined);
  await expect(kubernetesArbiter({ ...options, timeoutMs: 20 }).read("jobs")).rejects.toMatchObject(
    {
      code: "ERR_ARBITER",
      message: expect.stringContaining('got "no answer in 20 ms"; check that the API server runs'),
    },
  );
});

test("an answer of more than 2 MiB is refused", async () => {
  const { options } = await apiServer(() => [200, " ".repeat((2 << 20) + 1)]);
  await expect(kubernetesArbiter(options).read("jobs")).rejects.toThrow("more than 2097152 bytes");
});
