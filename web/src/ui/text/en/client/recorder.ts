// Recording through the connector.

export default {
  'recorder.absent.off': 'Encrypted recording is turned off on this server.',
  'recorder.absent.unapproved': 'Your organization has not approved the encrypted recorder yet. Ask your administrator.',
  'recorder.absent.unreachable': 'The encrypted recorder is not responding. You can try again later.',
  'recorder.absent.unencrypted': 'The encrypted recorder cannot join while end-to-end encryption is off.',
  'recorder.required': 'This meeting requires end-to-end encryption and cannot be recorded now. {reason}',
  'recorder.guest': 'You are not signed in, so this recording will have no video for you to play. Only your administrator can export it.',
  'recorder.failed': 'Recording stopped: the recorder failed or could not be reached. Anything recorded until now is kept.',
  'recorder.starterRemoved': 'Recording stopped: the host who started it no longer has access to this meeting.',
  'recorder.sponsorLeft': 'Recording stopped: it was interrupted, and the host who started it is no longer here to resume it. What was recorded is kept.',
  'recorder.saved.video': 'Recording stopped. The video is being prepared and will be under Recordings.',
  'recorder.saved.escrow': 'Recording stopped. It is encrypted, and your administrator can export it.',
};
