// Encrypted viewer links, for hosts and for viewers.

export default {
  'viewerLink.copied': 'Link copied. Anyone with this link can watch until you revoke it or the meeting ends.',
  'viewerLink.revoked': 'The viewer link was revoked, and the keys were changed.',
  'viewerLink.forbidden': 'The policy of your organization or of this meeting does not allow you to create a viewer link.',
  'viewerLink.ended': 'The viewer link has ended, and its viewers can no longer watch. To continue the broadcast, copy and send a new link.',
  'viewerLink.removed': '{name} can still watch with the viewer link. To prevent that, revoke the link and create a new one.',
  'viewerLink.blocks.recording': '{reason} To record without end-to-end encryption, first revoke the viewer link in the participant list.',
  'e2ee.alarm.key': 'A key that was sent to this browser is missing or not authentic. It is not used.',
  'error.viewer_link_zero_trust': 'A Zero-Trust meeting cannot have a viewer link.',
  'hint.viewer_link_zero_trust': 'Create another meeting to broadcast.',
  'error.viewer_link_outdated': 'A participant uses an older client that cannot show a viewer link. Ask them to reload or update it.',
  'hint.viewer_link_outdated': 'Then try again.',
  'error.viewer_link_unencrypted': 'The meeting is not end-to-end encrypted, so it cannot have an encrypted viewer link.',
  'hint.viewer_link_unencrypted': 'Try again when encryption has returned.',
  'error.viewer_link_pending': 'The viewer link is not available because encryption is not ready.',
  'hint.viewer_link_pending': 'Try again in a moment.',
  'error.viewer_link_stays': 'The server has not removed the viewer link. Viewers may still be able to watch.',
  'hint.viewer_link_stays': 'Try again, or end the meeting.',
};
