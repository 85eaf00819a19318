// A call's state in words.

import type { MessagingClient } from '../../../lib/messaging/client';
import { c } from '../../../ui/text/calls';
import { joinNames, listNames } from '../people/names';
import { listParties } from './call';
import type { Call } from './call';

const maxNames = 5;

export interface CallSummary {
  readonly kind: 'unknown' | 'ringing' | 'active' | 'ended' | 'missed' | 'declined' | 'unanswered';
  /** Who is or was in the call. */
  readonly names: string;
  /** Empty until the call has ended. */
  readonly length: string;
  readonly active: boolean;
}

export function formatLength(total: number): string {
  const whole = Math.max(1, Math.round(total));
  const [hours, minutes, seconds] = [Math.floor(whole / 3600), Math.floor(whole / 60) % 60, whole % 60];
  return c(hours ? 'lengthHours' : minutes ? 'lengthMinutes' : 'lengthSeconds', { hours, minutes, seconds });
}

export function formatNames(client: MessagingClient, accounts: readonly string[]): string {
  const more = accounts.length > maxNames ? [c('more', { count: accounts.length - maxNames })] : [];
  return joinNames([...listNames(client, accounts.slice(0, maxNames)).sort(), ...more]);
}

function classifyCall({ state, ownState }: Call): CallSummary['kind'] {
  if (!state) return 'unknown';
  if (state.active) return !state.answered && listParties(state, 'ringing').length > 0 ? 'ringing' : 'active';
  if (ownState === 'missed' || ownState === 'declined') return ownState;
  if (state.answered) return 'ended';
  if (listParties(state, 'missed').length > 0) return 'unanswered';
  return listParties(state, 'declined').length > 0 ? 'declined' : 'ended';
}

export function summarizeCall(client: MessagingClient, call: Call): CallSummary {
  const { active = false, answered = false, seconds = 0 } = call.state ?? {};
  const names = active || answered ? formatNames(client, listParties(call.state, active ? 'joined' : 'left')) : '';
  return { kind: classifyCall(call), names, length: answered && !active ? formatLength(seconds) : '', active };
}
