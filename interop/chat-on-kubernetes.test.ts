/** examples/chat with its manifests on a real API server. No kubelet runs: the test makes the pods, in network namespaces. */
import { execFileSync, spawnSync } from "node:child_process";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import type { ClientRequest } from "node:http";
import { join } from "node:path";
import { discoveryConformance } from "hearsay/conformance";
import type { StagedProcess } from "hearsay/conformance";
import { kubernetesDiscovery } from "hearsay/discovery";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { parseAllDocuments } from "yaml";
import { DEPLOYMENT, fileOfChat, HEARSAY_SECRET, mounting, START_MS } from "./test/chat.ts";
import { runInContainer } from "./test/container.ts";
import { blockOf, blocksIn, callsOf, slowChat, variablesOf } from "./test/deploy-pages.ts";
import { API_PORT, KubernetesServer, lacksKubernetes } from "./test/kubernetes-server.ts";
import { playRollout } from "./test/rollout.ts";
import { until } from "./test/until.ts";

const PODS = "/api/v1/namespaces/shop/pods";
const ACCOUNT = "/run/secrets/kubernetes.io/serviceaccount";
const ROOT = join(import.meta.dirname, "..");

/** The manifests with containers in the repository's YAML files and Markdown pages. */
function shippedWorkloads(): string[] {
  const search = ["grep", "-lE", "^ *containers:", "--", "*.yaml", "*.yml", "*.md"];
  const files = execFileSync("git", search, { cwd: ROOT, encoding: "utf8" }).trim().split("\n");
  return files
    .flatMap((file) => {
      const text = readFileSync(join(ROOT, file), "utf8");
      return file.endsWith(".md") ? blocksIn(text).map((block) => block.text) : [text];
    })
    .filter((text) => /^ *containers:/mu.test(text));
}

/** The pod template of the only workload in a YAML file. */
function workloadIn(manifests: string) {
  const objects = parseAllDocuments(manifests).map((document) => document.toJS());
  const templates = objects.flatMap(({ spec }) => spec?.template ?? []);
  expect(templates).toHaveLength(1);
  return templates[0];
}

/** Collects the queries of this process's lists of pods, until the test ends. */
function recordLists(): URLSearchParams[] {
  const lists: URLSearchParams[] = [];
  const record = (message: unknown): void => {
    const query = new URLSearchParams((message as { request: ClientRequest }).request.path);
    if (query.has("limit")) lists.push(query);
  };
  subscribe("http.client.request.start", record);
  onTestFinished(() => void unsubscribe("http.client.request.start", record));
  return lists;
}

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

  /** Creates a pod, whose methods play its kubelet. The clock of that kubelet runs ahead by a minute at each change. */
  async function startPod(app: string, name = `${app}-${++apps}`) {
    const spec = {
      serviceAccountName: "chat",
      nodeName: "n",
      containers: [{ name: "app", image: "none" }],
    };
    const body = JSON.stringify({ metadata: { name, labels: { app } }, spec });
    const { uid } = JSON.parse(await kubernetes.call("POST", PODS, body)).metadata;
    let changes = 0;
    const setState = async (
      stateAt: (time: string) => object,
      phase = "Running",
    ): Promise<void> => {
      const pod = JSON.parse(await kubernetes.call("GET", `${PODS}/${name}`));
      const time = new Date(Date.now() + 60_000 * changes++).toISOString().replace(/\.\d+/u, "");
      const container = { name: "app", image: "none", imageID: "", state: stateAt(time) };
      const status = { phase, podIP: "192.0.2.9", containerStatuses: [container] };
      await kubernetes.call("PUT", `${PODS}/${name}/status`, JSON.stringify({ ...pod, status }));
    };
    /** Starts a process with a token that is bound to the pod, as the projected token is. */
    const startProcess = async (): Promise<StagedProcess> => {
      const directory = await kubernetes.mountAccount("shop", "chat");
      const boundObjectRef = { apiVersion: "v1", kind: "Pod", name, uid };
      const path = "/api/v1/namespaces/shop/serviceaccounts/chat/token";
      const answer = await kubernetes.call(
        "POST",
        path,
        JSON.stringify({ spec: { boundObjectRef } }),
      );
      writeFileSync(join(directory, "token"), JSON.parse(answer).status.token);
      const provider = connect(`app=${app}`, directory);
      await provider.find(query());
      await provider.withdraw?.(query());
      return {
        description: provider.describeProcess?.() as string,
        kill: () => setState((finishedAt) => ({ terminated: { exitCode: 137, finishedAt } })),
        // The status still shows the terminated predecessor.
        replace: startProcess,
      };
    };
    await setState((startedAt) => ({ running: { startedAt } }));
    const remove = (seconds: number) =>
      kubernetes.call("DELETE", `${PODS}/${name}?gracePeriodSeconds=${seconds}`);
    const finish = (phase: string) =>
      setState((finishedAt) => ({ terminated: { exitCode: 137, finishedAt } }), phase);
    return { ...(await startProcess()), name, remove, finish };
  }

  const connect = (selector: string, serviceAccountDirectory = account) =>
    kubernetesDiscovery({ selector, server: kubernetes.url, serviceAccountDirectory });
  const QUERY = { name: "a", address: "192.0.2.1:1", cluster: undefined, ttlMs: 1 };
  const query = () => ({ ...QUERY, signal: new AbortController().signal });
  const ask = async (directory: string) => connect("app=none", directory).find(query());

  /** Does what kubectl would. */
  async function kubectl(call: string): Promise<void> {
    const [, file] = /^apply -f (\S+)$/u.exec(call) ?? [];
    const [, name, literal] =
      /^create secret generic (\S+) --from-literal=(\S+)$/u.exec(call) ?? [];
    if (file !== undefined) {
      await kubernetes.apply("shop", readFileSync(new URL(`../${file}`, import.meta.url), "utf8"));
    } else if (literal !== undefined) {
      const secret = JSON.stringify({ metadata: { name }, stringData: variablesOf(literal) });
      await kubernetes.call("POST", "/api/v1/namespaces/shop/secrets", secret);
    } else throw new Error(`this test cannot play kubectl ${call}`);
  }

  const stored = async (group: string, path: string) =>
    JSON.parse(await kubernetes.call("GET", `${group}/namespaces/shop/${path}`));

  beforeAll(async () => {
    kubernetes = await KubernetesServer.create(6);
    await kubernetes.createNamespace("shop");
    for (const call of callsOf("kubectl", blockOf("deploy", "Deploy on Kubernetes")))
      await kubectl(call);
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
        spawn: () => startPod(app),
        fail: () => writeFileSync(join(own, "token"), "expired"),
      };
    },
  });
  test.each(cases)("$name", ({ run }) => run());

  test("the watch reports a container whose pod is deleted as it terminates", async () => {
    const [pod, provider] = [await startPod("rolled"), connect("app=rolled")];
    await provider.find(query());
    await pod.remove(30);
    await pod.kill();
    await pod.remove(0);
    await expect.poll(() => provider.hasExited?.(pod.description, query())).toBe(true);
    await provider.withdraw?.(query());
  });

  test("a force-deleted pod is not reported, even when its namesake terminates", async () => {
    const [pod, provider] = [await startPod("forced"), connect("app=forced")];
    await provider.find(query());
    await pod.remove(0);
    const namesake = await startPod("forced", pod.name);
    await namesake.kill();
    await expect.poll(() => provider.hasExited?.(namesake.description, query())).toBe(true);
    expect(await provider.hasExited?.(pod.description, query())).toBe(false);
    await provider.withdraw?.(query());
  });

  test("a Role with only get and list suffices to report a terminated container", async () => {
    const manifests = fileOfChat("kubernetes.yaml").split(/^---$/mu).slice(0, 3).join("---");
    await kubernetes.apply("shop", manifests.replaceAll("chat", "old").replace(", watch", ""));
    const directory = await kubernetes.mountAccount("shop", "old");
    await until("the Role counts", START_MS, () => ask(directory).then(Boolean, () => false));
    const [pod, provider] = [await startPod("polled"), connect("app=polled", directory)];
    await provider.find(query());
    await pod.kill();
    await expect.poll(() => provider.hasExited?.(pod.description, query())).toBe(true);
    const evicted = await startPod("polled");
    await provider.find(query());
    await evicted.finish("Failed");
    await provider.find(query());
    expect(await provider.hasExited?.(evicted.description, query())).toBe(true);
  });

  test("finished pods are downloaded only for an unknown process, and only once", async () => {
    for (let i = 0; i < 60; i++) {
      const metadata = { name: `finished-${i}`, labels: { app: "evicted" } };
      const spec = { serviceAccountName: "chat", containers: [{ name: "app", image: "none" }] };
      const pod = JSON.parse(
        await kubernetes.call("POST", PODS, JSON.stringify({ metadata, spec })),
      );
      const body = JSON.stringify({ ...pod, status: { phase: i < 5 ? "Succeeded" : "Failed" } });
      await kubernetes.call("PUT", `${PODS}/${metadata.name}/status`, body);
    }
    const [last, running] = [await startPod("evicted", "last"), await startPod("evicted")];
    await last.finish("Failed");
    const [lists, provider] = [recordLists(), connect("app=evicted")];
    const hasExited = (description: string) => provider.hasExited?.(description, query());

    // All 62 pods would take two pages.
    expect(await provider.find(query())).toEqual(["192.0.2.9"]);
    expect(await connect("app=evicted").find({ ...query(), enough: 16 })).toEqual(["192.0.2.9"]);
    expect(await hasExited(running.description)).toBe(false);
    expect(lists.splice(0)).toHaveLength(2);

    expect(await hasExited(last.description)).toBe(true);
    expect(lists.splice(0)).toHaveLength(2);

    await provider.find(query());
    expect(await hasExited("pod:deleted::1")).toBe(false);
    expect(lists).toHaveLength(1);
    await provider.withdraw?.(query());
  });

  test.each(["Failed", "Succeeded"])("the watch reports a pod that ends as %s", async (phase) => {
    const [pod, provider] = [await startPod("ended"), connect("app=ended")];
    await provider.find(query());
    await pod.finish(phase);
    await pod.remove(0);
    await expect.poll(() => provider.hasExited?.(pod.description, query())).toBe(true);
    await provider.withdraw?.(query());
  });

  test("a pod that finished while no watch was open is reported", async () => {
    const [pod, provider] = [await startPod("missed"), connect("app=missed")];
    await provider.find(query());
    await provider.withdraw?.(query());
    await pod.finish("Failed");
    expect(await provider.find(query())).toEqual([]);
    expect(await provider.hasExited?.(pod.description, query())).toBe(true);
    await provider.withdraw?.(query());
  });

  test("a pod past its deletion deadline is overdue", async () => {
    const [pod, provider] = [await startPod("stuck"), connect("app=stuck")];
    await pod.remove(1);
    await expect.poll(() => provider.find(query())).toEqual([]);
    expect(provider.overdue?.()).toEqual(["192.0.2.9"]);
    expect(await provider.hasExited?.(pod.description, query())).toBe(false);
    await provider.withdraw?.(query());
  });

  test("an account without the Role is told which one it needs", async () => {
    await kubernetes.apply(
      "shop",
      "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: bare }",
    );
    await expect(ask(await kubernetes.mountAccount("shop", "bare"))).rejects.toThrow(
      /status 403 .* get and list on pods/u,
    );
  });

  test("every manifest passes the Pod Security level restricted", async () => {
    const labels = { "pod-security.kubernetes.io/enforce": "restricted" };
    const namespace = JSON.stringify({ metadata: { name: "strict", labels } });
    await kubernetes.call("POST", "/api/v1/namespaces", namespace);
    await kubernetes.apply(
      "strict",
      "apiVersion: v1\nkind: ServiceAccount\nmetadata: { name: default }",
    );
    // The server enforces the level only on pods, and no controller runs that would create them.
    const createPod = (spec: object) =>
      kubernetes.call(
        "POST",
        "/api/v1/namespaces/strict/pods",
        JSON.stringify({ metadata: { generateName: "pod-" }, spec }),
      );
    const workloads = shippedWorkloads();
    expect(workloads.length).toBeGreaterThanOrEqual(2);
    for (const manifests of workloads) {
      await kubernetes.apply("strict", manifests);
      const { spec } = workloadIn(manifests);
      await createPod(spec);
      await expect(createPod({ ...spec, securityContext: {} })).rejects.toThrow(
        'violates PodSecurity \\"restricted',
      );
    }
  });

  /** Waits until a request from the API server's namespace gets status 200, as a probe must. */
  async function probe(host: string, port: number, path: string, pod: { output: string }) {
    const url = `http://${host}:${port}${path}`;
    const [curl, ...more] = kubernetes.within(
      "curl",
      "--fail",
      "--max-time",
      "5",
      "--noproxy",
      "*",
      url,
    );
    await until(
      () => `${url} answers: ${pod.output}`,
      START_MS,
      () => spawnSync(curl, more).status === 0,
    );
  }

  test.each([
    { family: "only IPv4", at: 5, ip: "10.77.0.6", host: "10.77.0.6" },
    { family: "IPv6", at: 6, ip: "fd77::7", host: "[fd77::7]" },
  ])(
    "the agent answers its probes and commands in a pod with $family",
    async ({ at, ip, host }) => {
      const { spec } = workloadIn(
        readFileSync(join(ROOT, "deploy/kubernetes/hearsay.yaml"), "utf8"),
      );
      const [{ env: variables, ports, startupProbe, livenessProbe, readinessProbe }] =
        spec.containers;
      const env: Record<string, string> = {
        HEARSAY_SECRET,
        HEARSAY_HTTP_TOKEN: "0123456789abcdef",
      };
      for (const { name, value = "agent-0" } of variables)
        env[name] = value.replace("$(POD_IP)", ip);
      const within = kubernetes.network.within(at);
      const run = (script: string, place = within): void => {
        const [program, ...more] = place("sh", "-ec", script);
        execFileSync(program, more);
      };
      if (host === ip) run("echo 1 > /proc/sys/net/ipv6/conf/all/disable_ipv6");
      else {
        run(`ip address flush dev eth0 && ip address add ${ip}/64 dev eth0 nodad`);
        run("ip address add fd77::1/64 dev eth0 nodad", kubernetes.within);
      }
      const setUp = `echo "${ip} hearsay" > /run/hosts && mount --bind /run/hosts /etc/hosts`;
      const container = {
        within,
        user: spec.securityContext.runAsUser,
        env: { ...env, POD_IP: ip },
        setUp,
      };

      const agent = runInContainer(container, "packages/agent/bin/hearsay.js", "agent");
      for (const { httpGet } of [startupProbe, livenessProbe, readinessProbe]) {
        const { containerPort } = ports.find(({ name }: { name: string }) => name === httpGet.port);
        await probe(host, containerPort, httpGet.path, agent);
      }
      const members = runInContainer(container, "packages/agent/bin/hearsay.js", "members");
      await members.ended;
      expect(members.output).toContain(`${host}:7946`);
    },
  );

  test("the chat becomes ready as the user of its manifest, without privileges", async () => {
    const { network } = kubernetes;
    const { spec } = workloadIn(fileOfChat("kubernetes.yaml"));
    const [{ ports, readinessProbe }] = spec.containers;
    await show("restricted", new Map([["restricted-0", network.address(1)]]));
    const directory = await kubernetes.mountAccount("shop", "chat");
    chmodSync(directory, 0o755);
    const env = {
      HEARSAY_SECRET,
      NODE_ENV: "production",
      KUBERNETES_SERVICE_HOST: network.address(0),
      KUBERNETES_SERVICE_PORT: `${API_PORT}`,
    };
    const setUp = `mkdir -p ${ACCOUNT}; mount --bind "${directory}" ${ACCOUNT}; hostname restricted-0`;
    const container = {
      within: network.within(1),
      user: spec.securityContext.runAsUser,
      env,
      setUp,
    };
    const chat = runInContainer(container, "examples/chat/chat.mjs");
    await probe(network.address(1), ports[0].containerPort, readinessProbe.httpGet.path, chat);
    expect(chat.output).not.toContain("ERR_");
  });

  test("the chat's pods delay SIGTERM, and leave 10 s of their grace period for close()", async () => {
    const { spec } = (await stored("/apis/apps/v1", "deployments/chat")).spec.template;
    const { seconds } = spec.containers[0].lifecycle.preStop.sleep;
    expect(seconds).toBeGreaterThan(0);
    expect(spec.terminationGracePeriodSeconds - seconds).toBeGreaterThanOrEqual(10);
  });

  test("the headless service of the page selects the chat's pods, also before they are ready", async () => {
    await kubernetes.apply("shop", blockOf("deploy", "headless.yaml"));
    const { template } = (await stored("/apis/apps/v1", "deployments/chat")).spec;
    expect((await stored("/api/v1", "services/chat-gossip")).spec).toMatchObject({
      clusterIP: "None",
      publishNotReadyAddresses: true,
      selector: template.metadata.labels,
    });
  });

  test("the chat goes through a rollout of the stored Deployment", DEPLOYMENT, async () => {
    const { network } = kubernetes;
    const { replicas, strategy, template } = (await stored("/apis/apps/v1", "deployments/chat"))
      .spec;
    const [{ envFrom, readinessProbe }] = template.spec.containers;
    const { data } = await stored("/api/v1", `secrets/${envFrom[0].secretRef.name}`);
    const env = {
      HEARSAY_SECRET: atob(data.HEARSAY_SECRET),
      KUBERNETES_SERVICE_HOST: network.address(0),
      KUBERNETES_SERVICE_PORT: `${API_PORT}`,
    };
    const mount = `mount -t tmpfs none /run && mkdir -p ${ACCOUNT} && mount --bind "$1" ${ACCOUNT}`;
    const line = [process.execPath, join(slowChat(), "server.mjs")];
    expect(strategy.rollingUpdate.maxUnavailable).toBe(0);
    await playRollout(
      {
        list: (places) =>
          show("chat", new Map(places.map((i) => [`chat-${i}`, network.address(1 + i)]))),
        at(place) {
          const named = mounting(`${mount} && hostname chat-${place}`, account, ...line);
          return { line: network.within(1 + place)("unshare", "--uts", ...named), env };
        },
        says: /chat-\d-\w{8} is at 10\.77\.0\.\d:7946, encrypts, and finds others by the Kubernetes API/u,
      },
      {
        replicas,
        surge: strategy.rollingUpdate.maxSurge,
        readyPath: readinessProbe?.httpGet.path,
        graceMs: 1000 * template.spec.terminationGracePeriodSeconds,
      },
    );
  });
});
