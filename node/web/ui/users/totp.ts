import type { Session, User } from "../api/types";

/** A daemon of release 0.2.0 sends none of these fields. */
export interface TotpSession extends Session { totp?: "on" | "off" | "required" | null }
export interface TotpUser extends User { totp?: boolean; locked?: boolean }

/** The attributes that let a phone or a password manager help with a code. */
export const CODE_INPUT = { name: "code", autocomplete: "one-time-code", inputMode: "numeric", required: true };
