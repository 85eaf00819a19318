// Turns what happens in a meeting into notices.

import type { RoomHooks } from '../../lib/meeting/roomhooks';
import { findParticipant } from '../../lib/meeting/rows';
import { isForbidden } from '../../lib/meeting/rules';
import type { OwnSource, State } from '../../lib/meeting/state';
import type { Role } from '../../lib/wire';
import { t } from '../../ui/i18n';
import type { Key, Text } from '../../ui/i18n';
import { encryptionAnnouncer } from './announce';
import { followHandsElsewhere, followMoves } from './breakoutnotice';
import type { ControllerContext } from './context';
import { keyHolderAnnouncer } from './encryption/announcer';
import { createHandAnnouncer } from './handnotice';
import type { Recorder } from './recordings/recorder';
import { warnOfEndedLink, watchViewerLinkEnd } from './viewerlink';

interface NoticeContext extends ControllerContext {
  readonly meetings: { noteLinksReset(): void };
  dismissNotice(text: Text): void;
  setName(name: string): void;
}

/** In a larger meeting, notices of joins and departures would always cover the tiles. New key holders are still announced. */
const maxPeopleForPassages = 50;

const roleNotice: Record<Role, Key> = {
  host: 'notice.role.host',
  participant: 'notice.role.participant',
  captioner: 'notice.role.captioner',
};
const mutedNotice: Record<OwnSource, Key> = {
  microphone: 'notice.mutedByHost',
  camera: 'notice.cameraStoppedByHost',
  screen: 'notice.shareStoppedByHost',
};

export function createRoomHooks(app: NoticeContext, getRecorder: () => Recorder): RoomHooks {
  const announceHand = createHandAnnouncer(app);
  const isSmall = (): boolean => app.state.people.length <= maxPeopleForPassages;
  app.store.subscribe(followHandsElsewhere(announceHand));
  return {
    came: (name) => isSmall() && app.notice(t('notice.joined', { name })),
    went: (name, removed) => {
      if (removed || isSmall()) app.notice(t(removed ? 'notice.removed' : 'notice.left', { name }));
    },
    wrote: (name, text) => app.notice(t('notice.chat', { name, text: text.length > 120 ? `${text.slice(0, 119)}…` : text }), 'chat'),
    back: () => app.notice(t('notice.back')),
    raised: (name) => announceHand(name, t('notice.hand', { name })),
    role: (role) => app.notice(t(roleNotice[role])),
    accessEnded: () => void app.account.do.devices().catch(() => undefined), // a refused request carries out a sign-out or a wipe
    isRevoked: () => app.account.state.ended === 'revoked',
    linksReset: () => app.meetings.noteLinksReset(),
    recordingOver: (ended, starterRemoved) => getRecorder().noteEnded(ended, starterRemoved),
    mutedByHost: (source) => {
      if (!isForbidden(app.state, source)) app.notice(t(mutedNotice[source]), 'warn'); // a rule has its own notice
    },
  };
}

/** Announces changes of the key holders, the viewer link, the breakout room, the user's name and the encryption. */
export function announceChanges(app: NoticeContext, playWarning: () => void): void {
  app.store.subscribe(keyHolderAnnouncer((text) => app.notice(text, 'member')));
  app.store.subscribe(watchViewerLinkEnd((link) => warnOfEndedLink(app, link)));
  app.store.subscribe(followMoves((text) => app.notice(text)));
  app.store.subscribe(followAssignedName(app));
  app.store.subscribe(encryptionAnnouncer({
    notice: (text) => app.notice(text),
    dismissNotice: (text) => app.dismissNotice(text),
    playWarning,
  }));
}

/** The client adopts a name that a host has set, so that it also returns with it to a server that has restarted. */
function followAssignedName(app: NoticeContext): (s: State) => void {
  let announced = '';
  return ({ people, me }) => {
    const own = findParticipant(people, me);
    const name = own?.nameAssigned ? own.name : '';
    if (name === announced) return;
    announced = name;
    if (!name) return;
    app.setName(name);
    app.notice(t('notice.renamed', { name }));
  };
}
