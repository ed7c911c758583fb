/**
 * A Kubernetes API server of the test's own, with its etcd, RBAC and service accounts, and without
 * a kubelet. Both run in a network namespace; `url` leads there from the test's loopback.
 *
 *     const kubernetes = await KubernetesServer.create();
 *     try {
 *       await kubernetes.apply("default", manifests);
 *       const directory = await kubernetes.mountAccount("default", "my-app");
 *       kubernetes.apiServer.pause();
 *     } finally {
 *       await kubernetes.remove();
 *     }
 */
import { spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { lacksProgram } from "../../scripts/gate.mjs";
import { writeCertificate } from "./certificate.ts";
import { relayTo } from "./namespace-relay.ts";
import type { Relay } from "./namespace-relay.ts";
import { lacksNamespaces, Namespaces } from "./namespaces.ts";
import { ServerProcess } from "./server-process.mjs";
import type { CommandLine, Within } from "./within.ts";

/** Inside the namespace, on all its addresses. */
export const API_PORT = 6443;
const ETCD = "http://127.0.0.1:2379";

export const lacksKubernetes: boolean =
  lacksProgram("kube-apiserver", "kubernetes-server", "conda-forge") ||
  lacksProgram("etcd", "etcd", "conda-forge") ||
  lacksProgram("openssl") ||
  lacksNamespaces;

export class KubernetesServer {
  /** To kill, start, pause and resume them. */
  readonly apiServer: ServerProcess;
  readonly etcd: ServerProcess;
  /** Runs a program in the server's namespace. */
  readonly within: Within;
  /** The server is in the first namespace. The others are for pods. */
  readonly network: Namespaces;
  readonly #directory = mkdtempSync(join(tmpdir(), "hearsay-kubernetes-"));
  readonly #tls = writeCertificate(this.#directory, "server");
  readonly #adminToken = randomUUID();
  #relay: Relay | undefined;

  static async create(pods = 0): Promise<KubernetesServer> {
    const server = new KubernetesServer(pods);
    try {
      server.#relay = await relayTo(server.within, API_PORT);
      await server.etcd.start();
      await server.apiServer.start();
      return server;
    } catch (error) {
      await server.remove();
      throw error;
    }
  }

  private constructor(pods: number) {
    this.network = new Namespaces(1 + pods);
    this.within = this.network.within(0);
    const etcd = this.within(
      "etcd",
      `--data-dir=${join(this.#directory, "etcd")}`,
      `--listen-client-urls=${ETCD}`,
      `--advertise-client-urls=${ETCD}`,
    );
    const hasHealthyEtcd = ["etcdctl", `--endpoints=${ETCD}`, "endpoint", "health"] as const;
    this.etcd = new ServerProcess(etcd, () => succeeds(this.within(...hasHealthyEtcd)));
    this.apiServer = new ServerProcess(this.#apiServerLine(), async () => {
      return (await this.call("GET", "/readyz")) === "ok";
    });
  }

  get url(): string {
    return `https://127.0.0.1:${this.#relay?.port}`;
  }

  /** A request of the administrator, with a body of YAML or JSON. Rejects unless it succeeds. */
  async call(method: string, path: string, body?: string): Promise<string> {
    const headers = {
      authorization: `Bearer ${this.#adminToken}`,
      "content-type": "application/yaml",
    };
    const ca = readFileSync(this.#tls.cert);
    const sent = request(this.url + path, { method, headers, ca, agent: false }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    const text = await textOf(response);
    if ((response.statusCode ?? 0) < 300) return text;
    throw new Error(`${method} ${path}: ${response.statusCode} ${text}`);
  }

  async createNamespace(name: string): Promise<void> {
    await this.call("POST", "/api/v1/namespaces", JSON.stringify({ metadata: { name } }));
  }

  /** Creates the objects of a YAML file whose kinds have a plural with "s". */
  async apply(namespace: string, manifests: string): Promise<void> {
    for (const manifest of manifests.split(/^---$/mu)) {
      const version = /^apiVersion: (?<it>\S+)/mu.exec(manifest)?.[1];
      const kind = /^kind: (?<it>\S+)/mu.exec(manifest)?.[1]?.toLowerCase();
      if (kind === undefined) continue;
      const group = version === "v1" ? "/api/v1" : `/apis/${version}`;
      await this.call(
        "POST",
        `${group}/namespaces/${namespace}/${kind}s?fieldValidation=Strict`,
        manifest,
      );
    }
  }

  /** A new token of a service account that exists. */
  async tokenOf(namespace: string, account: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
    const answer = await this.call("POST", path, JSON.stringify({ spec: {} }));
    return (JSON.parse(answer) as { status: { token: string } }).status.token;
  }

  /** A directory with the files that a pod of this service account would have. */
  async mountAccount(namespace: string, account: string): Promise<string> {
    const directory = mkdtempSync(join(this.#directory, "account-"));
    writeFileSync(join(directory, "token"), await this.tokenOf(namespace, account));
    writeFileSync(join(directory, "namespace"), namespace);
    copyFileSync(this.#tls.cert, join(directory, "ca.crt"));
    return directory;
  }

  async remove(): Promise<void> {
    this.#relay?.close();
    await Promise.all([this.apiServer.kill(), this.etcd.kill()]);
    this.network.remove();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #apiServerLine(): string[] {
    const tokens = join(this.#directory, "tokens.csv");
    writeFileSync(tokens, `${this.#adminToken},admin,admin,system:masters\n`);
    const accounts = writeCertificate(this.#directory, "accounts");
    return this.within(
      "kube-apiserver",
      `--etcd-servers=${ETCD}`,
      "--bind-address=::",
      `--secure-port=${API_PORT}`,
      // It refuses to advertise loopback.
      `--advertise-address=${this.network.address(0)}`,
      "--service-cluster-ip-range=10.78.0.0/24",
      `--tls-cert-file=${this.#tls.cert}`,
      `--tls-private-key-file=${this.#tls.key}`,
      `--token-auth-file=${tokens}`,
      "--authorization-mode=RBAC",
      "--service-account-issuer=https://127.0.0.1",
      `--service-account-key-file=${accounts.cert}`,
      `--service-account-signing-key-file=${accounts.key}`,
    );
  }
}

async function succeeds([program, ...more]: CommandLine): Promise<boolean> {
  const [status] = (await once(spawn(program, more, { stdio: "ignore" }), "exit")) as [number];
  return status === 0;
}
