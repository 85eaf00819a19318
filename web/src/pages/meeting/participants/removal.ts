// Removes a person who may have the meeting's viewer link.

import { failureOf } from '../../../lib/api';
import type { AudienceChoice } from '../../../lib/wire';
import type { App } from '../../app';
import { canCopyViewerLink, findViewerLink } from '../viewerlink';

/** With `disconnect`, the node revokes the link together with the removal, and a new link is copied if this host can issue one. */
export async function removeWithAudience(app: App, participant: string, audience: AudienceChoice): Promise<void> {
  const link = findViewerLink(app.state);
  app.requests.confirm('');
  const code = await app.room.ask('moderate', { action: 'remove', participant, audience }).then(() => '', (e: unknown) => failureOf(e).code);
  if (code) app.problem(code);
  if (audience === 'keep' || (code && code !== 'unavailable')) return; // a removal that is not stored yet is in force
  try {
    if (link) await app.room.viewerLinks.revoke(link); // confirms the change of keys, and serves a node of release 1.3.0
    if (canCopyViewerLink(app.state)) await app.meetings.copyWatchLink();
  } catch (e) {
    app.problem(failureOf(e).code);
  }
}
