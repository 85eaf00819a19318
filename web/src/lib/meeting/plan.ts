import type { When } from '../route';
import type { Invitation, Recurrence } from '../wire';

/** A meeting that was scheduled. */
export interface Plan extends When {
  room: string;
  title: string;
  code: string;
  stored?: boolean; // by the server, for an account; otherwise by this browser
  hostUntil?: number; // unless stored: this browser's host token is valid until then at least
  series?: { repeat: Recurrence; lastAt: number; timeZone?: string };
  invitation?: Omit<Invitation, 'meeting'>; // another account is the organizer
}
