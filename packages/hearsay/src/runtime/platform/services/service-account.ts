/**
 * The files of a service account, which Kubernetes mounts into a pod.
 * @module
 */
import fs from "node:fs";
import { join } from "node:path";
import { describeThrown } from "../../../core/kernel/index.ts";
import { ServiceFailure } from "./service-failure.ts";

/**
 * Synchronous: the files are small and in memory, and a renewal must not wait behind the program's work in Node's thread pool.
 * @throws ServiceFailure
 */
export function readAccountFile(directory: string, name: "token" | "ca.crt" | "namespace"): string {
  const path = join(directory, name);
  const failure = {
    expected: `the file ${path} of a service account`,
    cure: "set automountServiceAccountToken: true in the pod, or give the option serviceAccountDirectory",
  };
  let text: string;
  try {
    text = fs.readFileSync(path, "utf8").trim();
  } catch (cause) {
    const received = `"${describeThrown(cause).message}"`;
    throw new ServiceFailure({ ...failure, received, cause });
  }
  // Without a `ca`, Node would trust the public authorities.
  if (text === "") throw new ServiceFailure({ ...failure, received: "an empty file" });
  return text;
}
