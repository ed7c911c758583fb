/** examples/chat with its manifests on a real API server. No kubelet runs: the test makes the pods, in network namespaces. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { discoveryConformance } from "hearsay/conformance";
import { kubernetesDiscovery } from "hearsay/discovery";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { DEPLOYMENT, fileOfChat, mounting, playChat, START_MS } from "./test/chat.ts";
import { API_PORT, KubernetesServer, lacksKubernetes } from "./test/kubernetes-server.ts";
import { until } from "./test/until.ts";

const PODS = "/api/v1/namespaces/shop/pods";
const ACCOUNT = "/run/secrets/kubernetes.io/serviceaccount";

describe.skipIf(lacksKubernetes)("Kubernetes", () => {
  let kubernetes: KubernetesServer;
  let account: string;
  let apps = 0;
  const pods = new Map<string, string>();

  /** Makes these pods of an application, by name and address, and deletes its others. */
  async function show(app: string, wanted: ReadonlyMap<string, string>): Promise<void> {
    for (const [name, its] of pods) {
      if (its !== app || wanted.has(name)) continue;
      await kubernetes.call("DELETE", `${PODS}/${name}?gracePeriodSeconds=0`);
      pods.delete(name);
    }
    for (const [name, podIP] of wanted) {
      if (pods.has(name)) continue;
      const metadata = { name, labels: { app, "pod-template-hash": `${pods.size}` } };
      const spec = { serviceAccountName: "chat", containers: [{ name: "app", image: "none" }] };
      const made = JSON.parse(
        await kubernetes.call("POST", PODS, JSON.stringify({ metadata, spec })),
      );
      const status = { phase: "Running", podIP };
      await kubernetes.call("PUT", `${PODS}/${name}/status`, JSON.stringify({ ...made, status }));
      pods.set(name, app);
    }
  }

  const connect = (selector: string, serviceAccountDirectory = account) =>
    kubernetesDiscovery({ selector, server: kubernetes.url, serviceAccountDirectory });
  const QUERY = { name: "a", address: "192.0.2.1:1", cluster: undefined, ttlMs: 1 };
  const ask = async (directory: string) =>
    connect("app=none", directory).find({ ...QUERY, signal: new AbortController().signal });

  beforeAll(async () => {
    kubernetes = await KubernetesServer.create(4);
    await kubernetes.createNamespace("shop");
    await kubernetes.apply("shop", fileOfChat("kubernetes.yaml"));
    account = await kubernetes.mountAccount("shop", "chat");
    await until("the Role counts", START_MS, () => ask(account).then(Boolean, () => false));
  });
  afterAll(() => kubernetes?.remove());

  const cases = discoveryConformance({
    async make() {
      const [app, own] = [`app-${++apps}`, await kubernetes.mountAccount("shop", "chat")];
      const podOf = (address: string): [string, string] => [
        `${app}-${address.replaceAll(/\W+/gu, "x")}`,
        address.replaceAll(/^\[|\]?:\d+$/gu, ""),
      ];
      return {
        connect: () => connect(`app=${app}`, own),
        show: (addresses) => show(app, new Map(addresses.map(podOf))),
        fail: () => writeFileSync(join(own, "token"), "expired"),
      };
    },
  });
  test.each(cases)("$name", ({ run }) => run());

  test("an account without the Role is told which one it needs", async () => {
    await kubernetes.apply(
      "shop",
      "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: bare }",
    );
    await expect(ask(await kubernetes.mountAccount("shop", "bare"))).rejects.toThrow(
      /status 403 .* get and list on pods/u,
    );
  });

  test("the manifests of the agent are valid", async () => {
    const path = new URL("../deploy/kubernetes/hearsay.yaml", import.meta.url);
    await expect(kubernetes.apply("shop", readFileSync(path, "utf8"))).resolves.toBeUndefined();
  });

  test(
    "the chat goes through a deployment, with no variable but its secret",
    DEPLOYMENT,
    async () => {
      const { network } = kubernetes;
      const mount = `mount -t tmpfs none /run && mkdir -p ${ACCOUNT} && mount --bind "$1" ${ACCOUNT}`;
      const service = {
        KUBERNETES_SERVICE_HOST: network.address(0),
        KUBERNETES_SERVICE_PORT: `${API_PORT}`,
      };
      await playChat({
        list: (places) =>
          show("chat", new Map(places.map((i) => [`chat-${i}`, network.address(1 + i)]))),
        at(place, line) {
          const named = mounting(`${mount} && hostname chat-${place}`, account, ...line);
          return { line: network.within(1 + place)("unshare", "--uts", ...named), env: service };
        },
        says: /chat-\d-\w{8} is at 10\.77\.0\.\d:7946, encrypts, and finds others by the Kubernetes API/u,
      });
    },
  );
});
