import { isViewerLinkId } from '../../../lib/e2ee/viewersecret';
import { confirmAction } from '../../../ui/components/dialog';
import { t } from '../../../ui/text/questions';
import type { App } from '../../app';
import { findAudience } from '../viewerlink';

/** Asks whether to revoke the viewer link and copy a new one. An encrypted link gets a new seed. */
export function confirmReplacement(app: App): void {
  confirmAction({
    name: 'replace-viewer-link', title: t('questions.replace.title'), message: t('questions.replace.text'), label: t('questions.replace'),
    run: async () => {
      const link = findAudience(app.state)?.id;
      if (link && !isViewerLinkId(link)) await app.room.ask('viewerLink', { link, revoke: true });
      else await app.room.viewerLinks.revoke();
      await app.meetings.copyWatchLink();
    },
  });
}
