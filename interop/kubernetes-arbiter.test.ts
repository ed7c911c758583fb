/** `kubernetesArbiter` on a real API server, with a service account and the Role of the manual. */
import { execFile } from "node:child_process";
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { kubernetesArbiter } from "hearsay/arbiters";
import type { Arbiter } from "hearsay";
import type { KubernetesArbiterOptions } from "hearsay/arbiters";
import { arbiterConformance } from "hearsay/conformance";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isNightly, sized } from "../scripts/gate.mjs";
import { NODE_STORIES, play, SERVER_STORIES } from "./test/arbitrated-stories.ts";
import { writeCertificate } from "./test/certificate.ts";
import { API_PORT, KubernetesServer, lacksKubernetes } from "./test/kubernetes-server.ts";
import { blockOfManual } from "./test/manual.ts";
import { recordsOf, runToday, ticksAfter, SAMPLES } from "./test/stored-records.ts";
import { until } from "./test/until.ts";

const LEASES = "/apis/coordination.k8s.io/v1/namespaces/shop/leases";

const IN_A_POD = `
import { kubernetesArbiter } from "hearsay/arbiters";
const arbiter = kubernetesArbiter({ serviceAccountDirectory: process.argv[1], timeoutMs: 120000 });
await arbiter.swap(process.env.KUBERNETES_SERVICE_HOST, undefined, "from a pod");
`;

const failure = (words: string): object => ({
  code: "ERR_ARBITER",
  message: expect.stringContaining(words),
});

describe.skipIf(lacksKubernetes)("Kubernetes", () => {
  let kubernetes: KubernetesServer;
  let account: string;
  let clusters = 0;

  function connect(options: KubernetesArbiterOptions = {}): Arbiter {
    const place = { server: kubernetes.url, serviceAccountDirectory: account };
    return kubernetesArbiter({ ...place, timeoutMs: 120_000, ...options });
  }

  beforeAll(async () => {
    kubernetes = await KubernetesServer.create();
    await kubernetes.createNamespace("shop");
    await kubernetes.apply("shop", blockOfManual("yaml"));
    account = await kubernetes.mountAccount("shop", "my-app");
    await until("the Role counts", 5000, async () => (await connect().read("a")) === undefined);
  });
  afterAll(() => kubernetes?.remove());

  const cases = arbiterConformance({
    make: () => {
      const cluster = `cluster ${++clusters}`;
      return { connect: () => connect({ cluster }) };
    },
  });
  test.each(cases)("$name", ({ run }) => run());

  test.each(SAMPLES)("continues from the sample %s", async (sample) => {
    const emptyNamespace = async (): Promise<{
      leases: string;
      server: { kubernetes: object };
    }> => {
      const namespace = `baseline-${++clusters}`;
      await kubernetes.createNamespace(namespace);
      await kubernetes.apply(namespace, blockOfManual("yaml"));
      const serviceAccountDirectory = await kubernetes.mountAccount(namespace, "my-app");
      const server = { kubernetes: { server: kubernetes.url, serviceAccountDirectory } };
      return { leases: LEASES.replace("shop", namespace), server };
    };
    const { token, dump } = await recordsOf(sample, "leases.json", async () => {
      const { leases, server } = await emptyNamespace();
      const read = async (): Promise<string[]> => {
        const { items } = JSON.parse(await kubernetes.call("GET", leases)) as {
          items: { metadata: Record<string, unknown> }[];
        };
        // The server assigns the other metadata.
        return items.map(({ metadata: { name, labels, annotations }, ...rest }) => {
          return JSON.stringify({ ...rest, metadata: { name, labels, annotations } });
        });
      };
      return { server, dump: read };
    });
    const { leases, server } = await emptyNamespace();
    for (const lease of dump) await kubernetes.call("POST", leases, lease);
    const today = await runToday(server);
    expect(today.token).toBeGreaterThan(token);
    expect(today.ran).toEqual(ticksAfter(sample));
  });

  test.each(["127.0.0.1", "::1"])("a pod finds the server at %s, and can end", async (host) => {
    const flags = ["--input-type=module", "--eval", IN_A_POD, account];
    const [program, ...more] = kubernetes.within(process.execPath, ...flags);
    const service = { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: `${API_PORT}` };
    const env = { ...process.env, ...service };
    await promisify(execFile)(program, more, { cwd: import.meta.dirname, env });
    expect(await connect().read(host)).toMatchObject({ value: "from a pod" });
  });

  test("a version neither revives a deleted Lease nor fits the next one", async () => {
    const arbiter = connect();
    const old = await arbiter.swap("deleted", undefined, "1");
    await kubernetes.call("DELETE", `${LEASES}?labelSelector=app.kubernetes.io/managed-by=hearsay`);
    expect(await arbiter.swap("deleted", old, "2")).toBeUndefined();
    expect(await arbiter.swap("deleted", undefined, "3")).toBeDefined();
    for (const version of [old, "", "/", "0"]) {
      expect(await arbiter.swap("deleted", version, "4")).toBeUndefined();
    }
  });

  test("without a Role in the namespace, the error names the verbs", async () => {
    const arbiter = connect({ namespace: "default" });
    const remedy = failure("get, create and update on leases");
    await expect(arbiter.read("a")).rejects.toMatchObject(remedy);
    await expect(arbiter.swap("a", undefined, "1")).rejects.toMatchObject(remedy);
  });

  test("with an exceeded quota of Leases, the error names the quota and no Role", async () => {
    await kubernetes.createNamespace("full");
    await kubernetes.apply("full", blockOfManual("yaml"));
    const arbiter = connect({
      serviceAccountDirectory: await kubernetes.mountAccount("full", "my-app"),
    });
    await until("the Role counts", 5000, () =>
      arbiter.read("a").then(
        () => true,
        () => false,
      ),
    );
    const quotas = "/api/v1/namespaces/full/resourcequotas";
    const hard = { "count/leases.coordination.k8s.io": "0" };
    const body = JSON.stringify({ metadata: { name: "objects" }, spec: { hard } });
    const quota = JSON.parse(await kubernetes.call("POST", quotas, body));
    // No controller runs that would fill in the status.
    const status = { hard, used: hard };
    await kubernetes.call("PUT", `${quotas}/objects/status`, JSON.stringify({ ...quota, status }));
    // The server enforces the quota once its cache has it.
    await expect
      .poll(() => arbiter.swap(`${++clusters}`, undefined, "1").catch(String), { timeout: 30_000 })
      .toMatch(/status 403 .*; raise count\/leases.coordination.k8s.io in the ResourceQuota/u);
  });

  test("a token that was replaced counts at the next call", async () => {
    const directory = await kubernetes.mountAccount("shop", "my-app");
    const arbiter = connect({ serviceAccountDirectory: directory });
    expect(await arbiter.read("a")).toBeUndefined();
    writeFileSync(join(directory, "token"), "no-longer-valid");
    await expect(arbiter.read("a")).rejects.toMatchObject(failure("status 401"));
    writeFileSync(join(directory, "token"), await kubernetes.tokenOf("shop", "my-app"));
    expect(await arbiter.read("a")).toBeUndefined();
  });

  test("a server of another authority is refused, until ca.crt is replaced", async () => {
    const directory = await kubernetes.mountAccount("shop", "my-app");
    writeCertificate(directory, "ca");
    const arbiter = connect({ serviceAccountDirectory: directory });
    const error = await arbiter.read("a").catch((thrown: unknown) => thrown);
    expect(error).toMatchObject(failure("check that ca.crt"));
    expect(String(error)).not.toContain(readFileSync(join(directory, "token"), "utf8"));
    copyFileSync(join(account, "ca.crt"), join(directory, "ca.crt"));
    expect(await arbiter.read("a")).toBeUndefined();
  });

  test("a signal or the time limit ends the wait for a paused server", async () => {
    kubernetes.apiServer.pause();
    const signal = AbortSignal.timeout(50);
    const calls = [connect().read("a", { signal }), connect({ timeoutMs: 50 }).read("a")];
    const outcomes = await Promise.allSettled(calls);
    kubernetes.apiServer.resume();
    expect(outcomes).toMatchObject([
      { reason: signal.reason },
      { reason: failure("no answer in 50 ms") },
    ]);
  });

  test("no cache answers a read while etcd is paused", async () => {
    await connect().swap("cached", undefined, "1");
    kubernetes.etcd.pause();
    const outcomes = await Promise.allSettled([connect({ timeoutMs: 500 }).read("cached")]);
    kubernetes.etcd.resume();
    expect(outcomes).toMatchObject([{ reason: { code: "ERR_ARBITER" } }]);
  });

  describe("with real nodes", () => {
    const store = () => ({
      kubernetes: { server: kubernetes.url, serviceAccountDirectory: account },
    });

    // They depend little on the kind of arbiter, and the gate plays all on PostgreSQL.
    test.concurrent.for(sized(NODE_STORIES.slice(0, 1), NODE_STORIES))("%s", async ([, story]) => {
      expect(await play(story, store())).toEqual([]);
    });

    // A second start of the API server costs more than all other tests here.
    test.runIf(isNightly).for(SERVER_STORIES)("%s", async ([, story]) => {
      expect(await play(story, store(), [kubernetes.etcd, kubernetes.apiServer])).toEqual([]);
    });
  });
});
