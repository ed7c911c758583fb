/**
 * Direct mail: the publisher sends each message to every member.
 * @module
 */
export { MAIL_DEFAULTS, resolveMailConfig } from "./config.ts";
export type { MailConfig } from "./config.ts";
export { DirectMail, MAIL_CHANNEL } from "./direct-mail.ts";
export type { MailOptions } from "./direct-mail.ts";
