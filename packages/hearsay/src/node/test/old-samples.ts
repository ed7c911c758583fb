/**
 * Bytes that the released packages have sent, in base64.
 *
 * To capture them, two nodes of each version ran with default options in a `VirtualCluster` under a
 * `Wiretap`, and the node "old" on the first host joined the other node. `join` is what "old" wrote
 * to its first stream, and `hello` is its first frame on a link. The key of `encryptedJoin` is 32
 * bytes of the value 7. From 0.4 on, an encrypted stream has a handshake and cannot be replayed.
 * @module
 */
export type SampledVersion = "0.1" | "0.2" | "0.3" | "0.4" | "0.4.1" | "0.5";

interface Samples {
  readonly join: string;
  readonly hello: string;
  readonly encryptedJoin?: string;
}

export const SAMPLES: Readonly<Record<SampledVersion, Samples>> = {
  "0.1": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGGv/4GiaHOpYmRlZmdrbXJzpE5hbWWjb2xkpFBvcnTNHwqlU3RhdGUAo1ZzbqYBBQICBQU=",
    hello: "AAAAF5Sjb2xkpAoAAAHNHwqpYmRlZmdrbXJz",
    encryptedJoin:
      "CgAAAI4Bap8T8OVehegA9aXS3RZpXFXTK5/DBCAHbAcV1E/P1h1ldwVR852cywGihEuJ0Yuku5q/AB0wXVIQ+XsmWjF+8KdHdHaO+xZVT6nb8j2P67Oq1U+06eISBXaEEyNKTBuvz8E2TozjdF56dcPiotaKvv0DgKK7SpGz5tQOvrBKMf6DV2KpF0TcJNk0nc6H",
  },
  "0.2": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGG0/4GiaHOuYmRlZmdpamtsbW5vcnOkTmFtZaNvbGSkUG9ydM0fCqVTdGF0ZQCjVnNupgEFAgIFBA==",
    hello: "AAAAHJSjb2xkpAoAAAHNHwquYmRlZmdpamtsbW5vcnM=",
    encryptedJoin:
      "CgAAAJMBi7WRlUcf5JUYWdaTSDcSeRE3PeY/gu5LP+paUrAUA83zC1IZ2Fvhbf0UHm036XmFJu0k5a33NaekAkjhpTjqLY/Rdpr02f0K31JpmAAa/xqMvsiG6Fop4sNSuQduK8SIro+0Png9idd35WyrLcTbiCxE3IXk9eSmptYlMftgmm4MGoDpKG83Kv3uA3Bd6wvh0qg=",
  },
  "0.3": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGG1/4GiaHOvYmRlZmdpamtsbW5vcnNBpE5hbWWjb2xkpFBvcnTNHwqlU3RhdGUAo1ZzbqYBBQICBQQ=",
    hello: "AAAAMZajb2xkpAoAAAHNHwqvYmRlZmdpamtsbW5vcnNBw7LkAb7uO6sAAAAAAAAAAAAAAAA=",
    encryptedJoin:
      "CgAAAJQBZzHDjbnY19HNF3ESEndagq5vU0/5Ej/yRaoIXA7HJVrXNL5rh3dc6tWDsrsCSOl/XBZ8E3dl5JbU5CmKgc++M6Kqk8ofFIGJrSceXu3jpJIuSckDnufDsFz24tY9k23pFYWTczWIslECf87BoNAI7jPXm+sgMvxIoNFCFcLjPSsM87a9g7BHkCFKcuLtK3UK5Zkp",
  },
  "0.4": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGG0/4GiaHOuYmRlZmdpamttbm9yc0GkTmFtZaNvbGSkUG9ydM0fCqVTdGF0ZQCjVnNupgEFAgIFBA==",
    hello:
      "AAAASpejb2xkpAoAAAHNHwquYmRlZmdpamttbm9yc0HDsuQB3VXttQAAAAAAAAAAAAAAAJKzMS8wQDEwLjAuMC4xOjc5NDYvL85lU/EA",
  },
  "0.4.1": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGG0/4GiaHOuYmRlZmdpamttbm9yc0GkTmFtZaNvbGSkUG9ydM0fCqVTdGF0ZQCjVnNupgEFAgIFBA==",
    hello:
      "AAAASpejb2xkpAoAAAHNHwquYmRlZmdpamttbm9yc0HDsuQB3VXttQAAAAAAAAAAAAAAAJKzMS8wQDEwLjAuMC4xOjc5NDYvL85lU/EA",
  },
  "0.5": {
    join: "BoOkSm9pbsOlTm9kZXMBrFVzZXJTdGF0ZUxlbgCHpEFkZHKkCgAAAatJbmNhcm5hdGlvbs5lU/EApE1ldGG1/4GiaHOvYmRlZmdpamttbm9yc0FGpE5hbWWjb2xkpFBvcnTNHwqlU3RhdGUAo1ZzbqYBBQICBQQ=",
    hello:
      "AAAASpejb2xkpAoAAAHNHwquYmRlZmdpamttbm9yc0HDsuQB3VXttQAAAAAAAAAAAAAAAJKzMS8wQDEwLjAuMC4xOjc5NDYvL85lU/EA",
  },
};
