// Turns what happens in a meeting into notices.

import type { RoomHooks } from '../../lib/meeting/roomhooks';
import type { OwnSource } from '../../lib/meeting/state';
import type { Role } from '../../lib/wire';
import { t } from '../../ui/i18n';
import type { Key, Text } from '../../ui/i18n';
import { encryptionAnnouncer } from './announce';
import { breakoutAnnouncer } from './breakoutnotice';
import type { ControllerContext } from './context';
import { keyHolderAnnouncer } from './encryption/announcer';
import type { Recorder } from './recordings/recorder';
import { warnOfEndedLink, warnOfRemovedMember, watchViewerLinkEnd } from './viewerlink';

interface NoticeContext extends ControllerContext {
  readonly meetings: { noteLinksReset(): void };
  dismissNotice(text: Text): void;
}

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
  return {
    came: (name) => app.notice(t('notice.joined', { name })),
    went: (name, removed) => {
      app.notice(t(removed ? 'notice.removed' : 'notice.left', { name }));
      if (removed) warnOfRemovedMember(app, name);
    },
    wrote: (name, text) => app.notice(t('notice.chat', { name, text: text.length > 120 ? `${text.slice(0, 119)}…` : text }), 'chat'),
    back: () => app.notice(t('notice.back')),
    raised: (name) => app.notice(t('notice.hand', { name })),
    role: (role) => app.notice(t(roleNotice[role])),
    accessEnded: () => void app.account.do.devices().catch(() => undefined), // a refused request carries out a sign-out or a wipe
    isRevoked: () => app.account.state.ended === 'revoked',
    linksReset: () => app.meetings.noteLinksReset(),
    recordingOver: (ended, starterRemoved) => getRecorder().noteEnded(ended, starterRemoved),
    mutedByHost: (source) => app.notice(t(mutedNotice[source]), 'warn'),
  };
}

/** Announces changes of the key holders, the viewer link, the breakout room and the encryption. */
export function announceChanges(app: NoticeContext, playWarning: () => void): void {
  app.store.subscribe(keyHolderAnnouncer((text) => app.notice(text, 'member')));
  app.store.subscribe(watchViewerLinkEnd((link) => warnOfEndedLink(app, link)));
  app.store.subscribe(breakoutAnnouncer((text) => app.notice(text)));
  app.store.subscribe(encryptionAnnouncer({
    notice: (text) => app.notice(text),
    dismissNotice: (text) => app.dismissNotice(text),
    playWarning,
  }));
}
