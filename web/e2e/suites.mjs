// The suites of the browser tests. Every test file belongs to at least one, by its base name. A file in several suites can reserve a test for one of
// them with the option `skip: unless('name')`, and widen a matrix or guard an assertion with `selected('name')`.

/** Files by suite. test/lab/testrun reads this table and the list `exclusive` as text. */
export const suites = {
  access: [
    'applications.test.mjs',
    'leavers.test.mjs',
    'membership.test.mjs',
    'grants.test.mjs',
    'namesakes.test.mjs',
    'console-issuers.test.mjs',
    'hostlinks.test.mjs',
    'removals.test.mjs',
    'confirmation.test.mjs',
    'subjects.test.mjs', 'waitingroom.test.mjs', 'transfer.test.mjs',
  ],
  browsers: ['screenshare.test.mjs', 'dtx.test.mjs', 'oldbrowsers.test.mjs', 'oldfirefox.test.mjs', 'whip.test.mjs', 'meeting.test.mjs', 'hosting.test.mjs', 'relay.test.mjs', 'redirect.test.mjs', 'handover.test.mjs', 'recording.test.mjs', 'speaker.test.mjs', 'localclient.test.mjs'],
  client: [
    'applock.test.mjs',
    'badges.test.mjs',
    'breakouts.test.mjs',
    'controls.test.ts',
    'callarchive.test.mjs',
    'callcontrols.test.mjs',
    'callrestore.test.mjs',
    'calls.test.mjs',
    'contactrules.test.mjs',
    'owners.test.mjs',
    'devices.test.mjs',
    'effects.test.mjs',
    'engines.test.mjs',
    'fileviewer.test.mjs',
    'formatting.test.mjs',
    'install.test.mjs',
    'interruptions.test.mjs',
    'invitees.test.mjs',
    'longhistory.test.mjs',
    'managed.test.mjs',
    'offline.test.mjs',
    'openspaces.test.mjs',
    'phonestage.test.mjs',
    'dailyuse.test.mjs',
    'polls.test.mjs',
    'poornetwork.test.mjs',
    'shell.test.mjs',
    'shortcuts.test.mjs',
    'sidebar.test.mjs',
    'spaces.test.mjs',
    'trusted.test.mjs',
    'unencrypted.test.mjs',
    'unload.test.mjs',
    'unread.test.mjs',
    'workday.test.mjs',
  ],
  cluster: ['caddy.test.mjs', 'cluster.test.mjs', 'edge.test.mjs', 'failover.test.mjs', 'sites.test.mjs', 'upgrade.test.mjs', 'whip-cluster.test.mjs'],
  codecs: ['svc.test.mjs', 'codecs.test.mjs'],
  compat: ['compat.test.mjs'],
  console: [
    'console-accounts.test.mjs',
    'console-appliance.test.mjs',
    'console-approvals.test.mjs',
    'console-authentication.test.mjs',
    'console-features.test.mjs',
    'console-health.test.mjs',
    'console-insight.test.mjs',
    'console-mail.test.mjs',
    'console-meetings.test.ts',
    'console-messaging.test.mjs',
    'console-nodes.test.mjs',
    'console-settings.test.mjs',
    'console-conflicts.test.ts',
    'console-signin.test.mjs',
    'console-telephony.test.mjs',
    'console-updates.test.mjs',
    'console.test.mjs',
    'firstrun.test.mjs',
    'lostkeys.test.mjs',
    'pilot.test.mjs',
  ],
  e2ee: ['library.test.mjs', 'reload.test.mjs', 'largegroup.test.mjs', 'player.test.mjs', 'consent.test.mjs', 'guard.test.mjs', 'e2ee-go.test.mjs', 'viewerlink.test.mjs', 'keyholders.test.mjs', 'hostile.test.mjs', 'latetransform.test.mjs', 'unsignaled.test.mjs', 'latesignaling.test.mjs', 'certificates.test.mjs', 'secrecy.test.mjs', 'e2ee.test.mjs'],
  encoders: ['together.test.mjs', 'video.test.mjs', 'streaming.test.mjs', 'encoders.test.mjs', 'ingest.test.mjs', 'streamkeys.test.mjs'],
  identity: ['account.test.mjs', 'sso.test.mjs', 'factors.test.mjs', 'devicepolicy.test.mjs', 'oauth.test.mjs', 'localclient.test.mjs'],
  integration: [
    'presets.test.mjs',
    'apps.test.mjs',
    'incoming.test.mjs',
    'directory-passwords.test.mjs',
    'companyspaces.test.mjs',
    'memberchanges.test.mjs',
    'consequences.test.ts',
    'reactions.test.mjs',
    'nicknames.test.mjs',
    'origin.test.mjs',
    'sdk.test.mjs', 'sdkguides.test.mjs',
    'spaceretention.test.mjs',
    'searchterms.test.mjs',
    'sdkpackage.test.mjs',
    'clinic.test.mjs',
  ],
  media: ['networks.test.mjs', 'soleviewer.test.mjs', 'layers.test.mjs', 'connector.test.mjs', 'data.test.mjs', 'flush.test.mjs'],
  messaging: ['messaging.test.mjs', 'conversation.test.mjs', 'history.test.mjs', 'files.test.mjs', 'previews.test.mjs', 'federation.test.mjs', 'expiry.test.mjs', 'bots.test.mjs', 'search.test.mjs', 'push.test.mjs'],
  // The end-to-end tests that run against a binary built with -race.
  race: ['account.test.mjs', 'e2ee-go.test.mjs', 'messaging.test.mjs', 'connector.test.mjs', 'console.test.mjs'],
  screens: ['screens.test.mjs', 'stage.test.mjs'],
  services: [
    'incoming-mail.test.mjs',
    'whiteboard.test.mjs',
    'whiteboard-meeting.test.mjs',
    'whiteboard-presentation.test.mjs',
    'whiteboard-recording.test.mjs',
    'whiteboard-space.test.mjs',
    'captions.test.mjs',
    'transcripts.test.mjs',
    'calendar.test.mjs',
    'calendarfile.test.ts',
    'assistant.test.mjs',
    'xmpp.test.mjs',
    'captions-connector.test.mjs',
    'captions-cluster.test.mjs',
  ],
  signaling: ['rooms.test.mjs', 'prompt.test.mjs'],
  sip: [
    'console-trunks.test.mjs',
    'dialout.test.mjs',
    'dialpad-cluster.test.mjs',
    'dialpad.test.mjs',
    'roomsystem.test.mjs',
    'sipaccounts.test.mjs',
    'telephone.test.mjs',
  ],
  // make timing
  timing: ['sites.test.mjs', 'whiteboard-timing.test.mjs', 'longhistory.test.mjs', 'calls.test.mjs', 'sidebar.test.mjs', 'player.test.mjs', 'hold.test.mjs', 'impairment.test.mjs', 'svc.test.mjs', 'layers.test.mjs', 'soleviewer.test.mjs', 'recording.test.mjs', 'prompt.test.mjs', 'data.test.mjs', 'cpu.test.mjs', 'captions.test.mjs'],
}

/** Whether the comma-separated list in SOTTO_SUITE has the suite. `make test-all` selects all but race and timing at once. */
export const selected = (name) => (process.env.SOTTO_SUITE ?? '').split(',').includes(name)

/** The value of a test's `skip` option that runs the test only in the named suite. */
export const unless = (name) => !selected(name) && `runs with SOTTO_SUITE=${name}`

/**
 * The files that run alone. Without CPU time, browsers reduce their video resolution, miss the deadline of an MLS commit and lose their
 * sessions, calls ring out, live streams fall behind, and clicks in the full Chromium time out.
 */
export const exclusive = [
  'meeting.test.mjs', 'layers.test.mjs', 'workday.test.mjs', 'e2ee.test.mjs', 'devices.test.mjs', 'largegroup.test.mjs', 'secrecy.test.mjs',
  'cluster.test.mjs', 'edge.test.mjs', 'failover.test.mjs', 'upgrade.test.mjs', 'handover.test.mjs', 'captions-cluster.test.mjs', 'dialpad-cluster.test.mjs',
  'codecs.test.mjs', 'svc.test.mjs', 'effects.test.mjs', 'engines.test.mjs', 'poornetwork.test.mjs', 'speaker.test.mjs', 'oldbrowsers.test.mjs', 'oldfirefox.test.mjs',
  'encoders.test.mjs', 'together.test.mjs', 'video.test.mjs', 'roomsystem.test.mjs', 'assistant.test.mjs', 'dtx.test.mjs', 'sites.test.mjs',
  'relay.test.mjs',
  'recording.test.mjs', 'streaming.test.mjs', 'whip-cluster.test.mjs', 'networks.test.mjs', 'screenshare.test.mjs', 'soleviewer.test.mjs',
]

/** The files in which `chromium()` starts the full browser instead of the headless shell, for its passkeys, policies, codecs and the like. */
export const fullChromium = [
  'applock.test.mjs', 'codecs.test.mjs', 'console-signin.test.mjs', 'effects.test.mjs', 'engines.test.mjs', 'factors.test.mjs',
  'fileviewer.test.mjs', 'handover.test.mjs', 'install.test.mjs', 'managed.test.mjs', 'speaker.test.mjs', 'svc.test.mjs', 'unread.test.mjs',
]
