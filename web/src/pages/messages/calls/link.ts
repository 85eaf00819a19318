import { localizeLink } from '../../../lib/appliance';
import type { Message } from '../../../lib/messaging/message';
import { parseRoute } from '../../../lib/route';
import { shareOrigin } from '../../../lib/sharing';

export interface MeetingLink {
  readonly href: string;
  readonly room: string;
  /** Empty for this appliance. Any member can write any link, so another host is always shown. */
  readonly foreignHost: string;
}

/** Returns null unless the card links to a meeting. */
export function parseLink(card: Message | null): MeetingLink | null {
  const link = card?.content?.meeting ?? '';
  if (!link.startsWith('https://') || !URL.canParse(link)) return null;
  const url = new URL(localizeLink(link));
  const { room } = parseRoute(url);
  if (!room || !url.pathname.startsWith('/m/')) return null;
  return { href: url.href, room, foreignHost: [location.origin, shareOrigin()].includes(url.origin) ? '' : url.host };
}

/** Returns a link with which the other members recognize an account that joins as a guest. */
export function addMember({ href }: MeetingLink, account: string): string {
  const url = new URL(href);
  url.searchParams.set('member', account.split('@')[0]!);
  return url.href;
}
