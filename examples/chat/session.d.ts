// Declares the fields of a session, and adds the session to Socket.IO's requests.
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
