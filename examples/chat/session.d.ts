// For the type checker: what a session holds, and that socket.io's requests have a session too.
import type { Session, SessionData } from "express-session";

declare module "express-session" {
  interface SessionData {
    user: string;
  }
}

declare module "http" {
  interface IncomingMessage {
    session: Session & Partial<SessionData>;
  }
}
