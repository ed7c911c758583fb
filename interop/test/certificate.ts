/** A self-signed certificate for loopback, which is its own authority. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";

/** Writes `NAME.crt` and `NAME.key`, and returns their paths. */
export function writeCertificate(directory: string, name: string): { cert: string; key: string } {
  const [cert, key] = [join(directory, `${name}.crt`), join(directory, `${name}.key`)];
  const line = [
    ["req", "-x509", "-nodes", "-days", "2", "-subj", `/CN=${name}`],
    ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1"],
    ["-addext", "subjectAltName=IP:127.0.0.1,IP:::1,IP:10.77.0.1", "-out", cert, "-keyout", key],
  ];
  execFileSync("openssl", line.flat(), { stdio: "pipe" });
  return { cert, key };
}
