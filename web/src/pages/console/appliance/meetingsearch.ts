// Finds live meetings by what an administrator may have been told about one.

import { matchesQuery } from '../../../lib/namesearch';
import { accountChoices } from '../accounts/names';
import type { Admin } from '../api/schema';
import { api } from '../ui';

type Meeting = Admin['Conference'];

/** The server resolves a link, because some roles see only the references of rooms. */
async function resolveLink(text: string): Promise<string> {
  const room = /\/(?:m|watch|embed)\/([^/?#\s]+)/.exec(text)?.[1] ?? (/^\w+(-\w+){4}$/.test(text) ? text : '');
  return room && api.get('/admin/v1/conferences/{room}', { path: { room } }).then((meeting) => meeting.room, () => '');
}

/** A role that may not read the directory finds no account, and can still search for everything else. */
async function resolveAccounts(text: string): Promise<string[]> {
  const choices = text.includes('@') ? await accountChoices.search(text).catch(() => []) : [];
  return choices.map(({ value }) => value.replace(/@.*/, ''));
}

/** Returns the meetings that match a link, a title, a node, or a participant's name, email address or IP address. */
export async function searchMeetings(meetings: readonly Meeting[], text: string): Promise<readonly Meeting[]> {
  if (!text) return meetings;
  const [linked, accounts] = await Promise.all([resolveLink(text), resolveAccounts(text)]);
  return meetings.filter(({ room, reference, title, node, participants }) => room === linked
    || participants.some(({ account }) => account && accounts.includes(account))
    || matchesQuery([room, reference, title, node, ...participants.flatMap(({ name, remote }) => [name, remote])].join(' '), text));
}
