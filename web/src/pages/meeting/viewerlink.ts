// What a host of the web client does with viewer links.

import { failureOf, watchToken } from '../../lib/api';
import type { ControllerContext } from './context';
import { isViewerLink } from '../../lib/e2ee/viewerleaf';
import { isViewerLinkId } from '../../lib/e2ee/viewersecret';
import { sendWithHostToken } from '../../lib/meeting/entry';
import { allowUnencrypted } from './guard';
import { hostToken } from '../../lib/hosttokens';
import { t } from '../../ui/i18n';
import { watchLinkOf } from '../../lib/route';
import { readTab, writeTab } from '../../lib/settings';
import { shareOrigin } from '../../lib/sharing';
import type { State } from '../../lib/meeting/state';
import type { LinkClosure, Participant } from '../../lib/wire';

/** A link that a restart of the group or of the node has interrupted returns within this time. */
const endDelayMs = 5000;

/** Reports whether a viewer link made now would be an encrypted one. */
export const encryptsViewerLink = ({ encryption: { mode } }: State): boolean => mode === 'encrypted' || mode === 'starting';

/** While a viewer link exists, the node refuses every cause of a fallback. */
export const hasViewerLink = ({ encryption }: State): boolean => encryption.keyHolders.some(isViewerLink);

/** Returns the ID of the encrypted link, if the meeting has one. */
export const findViewerLink = ({ encryption }: State): string | undefined => encryption.keyHolders.find(isViewerLink)?.participant;

/** Returns the roster entry of the encrypted link, or of the viewers of an unencrypted broadcast. */
export const findAudience = ({ people }: State): Participant | undefined => people.find(({ broadcast }) => broadcast);

/** Returns why the link admits no new viewers, if that is so. */
export const findLinkClosure = (state: State): LinkClosure | undefined => findAudience(state)?.closedBy;

/**
 * Reports whether there is an encrypted link or an audience, or this tab has copied an unencrypted link for the room.
 * The viewers of an application's meeting have no link from a host.
 */
export const hasSharedViewerLink = (state: State): boolean =>
  hasViewerLink(state) || (!state.application && !!findAudience(state)) || readTab(`token.viewerLink.${state.room}`) !== '';

/** An unencrypted link needs the host token, which a participant who was made a host does not have. */
export const canCopyViewerLink = (state: State): boolean => encryptsViewerLink(state) || !!hostToken(state.room);

/** Null if the code cannot be loaded, as after an upgrade in place. */
export const loadHostLink = () => import('./questions/hostlink').catch(() => null);

/** Resolves to a function that composes the link, or to null if the host declines a fallback. */
export async function obtainViewerLink(app: ControllerContext, encrypted: boolean): Promise<(() => string) | null> {
  const { room } = app.state;
  if (encrypted) {
    const path = await ((await loadHostLink())?.obtainLinkPath(app) ?? app.room.viewerLinks.obtainPath());
    return () => shareOrigin() + path;
  }
  if (!await allowUnencrypted(app.room, app.store, 'viewers')) return null;
  const { token, reference = room } = await sendWithHostToken(room, (bearer) => watchToken(room, bearer));
  writeTab(`token.viewerLink.${room}`, 'copied');
  return () => watchLinkOf(reference, token);
}

export async function revokeViewerLink(app: ControllerContext, link: string): Promise<void> {
  app.store.dispatch({ type: 'confirm', participant: '' });
  try {
    await app.room.viewerLinks.revoke(link);
    app.notice(t('viewerLink.revoked'));
  } catch (e) {
    app.problem(failureOf(e).code);
  }
}

/** Lets the link admit new viewers again after a removal. */
export async function reopenViewerLink(app: ControllerContext): Promise<void> {
  const link = findAudience(app.state)?.id;
  if (link) await app.room.ask('viewerLink', { link, reopen: true }).catch((e: unknown) => app.problem(failureOf(e).code));
}

/** Returns a function to call with every new state. It calls `ended` when a host's meeting has lost its link. */
export function watchViewerLinkEnd(ended: (link: string) => void): (s: State) => void {
  let known = '';
  let timer: ReturnType<typeof setTimeout> | undefined;
  return ({ screen, link, role, people, encryption }) => {
    const listed = encryption.keyHolders.find(isViewerLink)?.participant ?? people.find(({ id }) => isViewerLinkId(id))?.id;
    known = screen === 'meeting' && role === 'host' ? listed ?? known : '';
    if (known && !listed && link === 'open' && encryption.mode !== 'starting') {
      timer ??= setTimeout(() => {
        const lost = known;
        known = '';
        ended(lost);
      }, endDelayMs);
    } else {
      clearTimeout(timer);
      timer = undefined;
    }
  };
}

export function warnOfEndedLink(app: ControllerContext, link: string): void {
  if (!encryptsViewerLink(app.state) || !app.room.viewerLinks.hasRevoked(link)) app.notice(t('viewerLink.ended'), 'warn');
}
