/**
 * The files of a service account, which Kubernetes mounts into a pod.
 * @module
 */
import fs from "node:fs";
import { join } from "node:path";
import { describeThrown } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "./service-failure.ts";

/**
 * Reads a file of the service account. The read is synchronous, because the files are small and in
 * memory, and a lease renewal must not wait behind the program's work in the Node.js thread pool.
 * @throws ServiceFailure
 */
export function readAccountFile(directory: string, name: "token" | "ca.crt" | "namespace"): string {
  const path = join(directory, name);
  const failure = {
    expected: `the file ${path} of a service account`,
    remedy:
      "set automountServiceAccountToken: true in the pod, or give the option serviceAccountDirectory",
  };
  let text: string;
  try {
    text = fs.readFileSync(path, "utf8").trim();
  } catch (cause) {
    const received = `"${describeThrown(cause).message}"`;
    throw new ServiceFailure({ ...failure, received, cause });
  }
  // Refuse an empty file, because with an empty `ca`, Node.js would trust the public certificate
  // authorities.
  if (text === "") throw new ServiceFailure({ ...failure, received: "an empty file" });
  return text;
}
