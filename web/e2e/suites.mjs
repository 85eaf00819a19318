// The suites of the browser tests. Every *.test.mjs file belongs to at least one. A file in several suites can reserve a test for one of
// them with the option `skip: unless('name')`, and widen a matrix or guard an assertion with `selected('name')`.

/** Files by suite, longest first. scripts/suite.sh reads this table as text. */
export const suites = {
  // make test
  gate: [
    'meeting.test.mjs',
    'workday.test.mjs',
    'cluster.test.mjs',
    'e2ee.test.mjs',
    'oldbrowsers.test.mjs',
    'e2ee-go.test.mjs',
    'hostile.test.mjs',
    'keyholders.test.mjs',
    'account.test.mjs',
    'messaging.test.mjs',
    'whiteboard.test.mjs',
    'whip.test.mjs',
    'viewerlink.test.mjs',
    'layers.test.mjs',
    'relay.test.mjs',
    'recording.test.mjs',
    'connector.test.mjs',
    'streaming.test.mjs',
    'prompt.test.mjs',
    'rooms.test.mjs',
    'hosting.test.mjs',
    'sdk.test.mjs',
    'devices.test.mjs',
    'data.test.mjs',
    'console.test.mjs',
    'localclient.test.mjs',
    'ingest.test.mjs',
    'captions.test.mjs',
  ],
  // make acceptance
  access: [
    'applications.test.mjs',
    'leavers.test.mjs',
    'membership.test.mjs',
    'grants.test.mjs',
    'console-issuers.test.mjs',
    'hostlinks.test.mjs',
    'confirmation.test.mjs',
    'subjects.test.mjs', 'waitingroom.test.mjs', 'transfer.test.mjs',
  ],
  browsers: ['whip.test.mjs', 'meeting.test.mjs', 'hosting.test.mjs', 'relay.test.mjs', 'handover.test.mjs', 'recording.test.mjs', 'speaker.test.mjs', 'localclient.test.mjs'],
  client: [
    'applock.test.mjs',
    'badges.test.mjs',
    'breakouts.test.mjs',
    'callarchive.test.mjs',
    'callcontrols.test.mjs',
    'callrestore.test.mjs',
    'calls.test.mjs',
    'contactrules.test.mjs',
    'devices.test.mjs',
    'effects.test.mjs',
    'engines.test.mjs',
    'fileviewer.test.mjs',
    'formatting.test.mjs',
    'install.test.mjs',
    'invitees.test.mjs',
    'longhistory.test.mjs',
    'managed.test.mjs',
    'offline.test.mjs',
    'openspaces.test.mjs',
    'phonestage.test.mjs',
    'polls.test.mjs',
    'poornetwork.test.mjs',
    'shell.test.mjs',
    'shortcuts.test.mjs',
    'sidebar.test.mjs',
    'spaces.test.mjs',
    'unencrypted.test.mjs',
    'unload.test.mjs',
    'unread.test.mjs',
  ],
  cluster: ['caddy.test.mjs', 'cluster.test.mjs', 'failover.test.mjs', 'upgrade.test.mjs'],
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
    'console-messaging.test.mjs',
    'console-nodes.test.mjs',
    'console-settings.test.mjs',
    'console-signin.test.mjs',
    'console-telephony.test.mjs',
    'console-updates.test.mjs',
    'lostkeys.test.mjs',
    'pilot.test.mjs',
  ],
  e2ee: ['library.test.mjs', 'largegroup.test.mjs', 'player.test.mjs', 'consent.test.mjs', 'guard.test.mjs', 'e2ee-go.test.mjs', 'viewerlink.test.mjs', 'keyholders.test.mjs', 'hostile.test.mjs', 'certificates.test.mjs', 'secrecy.test.mjs', 'e2ee.test.mjs'],
  encoders: ['together.test.mjs', 'video.test.mjs', 'streaming.test.mjs', 'encoders.test.mjs', 'ingest.test.mjs'],
  identity: ['account.test.mjs', 'sso.test.mjs', 'factors.test.mjs', 'devicepolicy.test.mjs', 'oauth.test.mjs', 'localclient.test.mjs'],
  integration: [
    'presets.test.mjs',
    'apps.test.mjs',
    'incoming.test.mjs',
    'directory-passwords.test.mjs',
    'companyspaces.test.mjs',
    'nicknames.test.mjs',
    'origin.test.mjs',
    'sdk.test.mjs',
    'spaceretention.test.mjs',
    'searchterms.test.mjs',
    'sdkpackage.test.mjs',
  ],
  messaging: ['conversation.test.mjs', 'history.test.mjs', 'files.test.mjs', 'previews.test.mjs', 'federation.test.mjs', 'expiry.test.mjs', 'bots.test.mjs', 'search.test.mjs', 'push.test.mjs'],
  // The end-to-end tests that run against a binary built with -race.
  race: ['account.test.mjs', 'e2ee-go.test.mjs', 'messaging.test.mjs', 'connector.test.mjs', 'console.test.mjs'],
  screens: ['screens.test.mjs', 'stage.test.mjs'],
  services: [
    'incoming-mail.test.mjs',
    'whiteboard-meeting.test.mjs',
    'whiteboard-space.test.mjs',
    'captions.test.mjs',
    'transcripts.test.mjs',
    'calendar.test.mjs',
    'assistant.test.mjs',
    'xmpp.test.mjs',
    'captions-connector.test.mjs',
    'captions-cluster.test.mjs',
  ],
  sip: [
    'console-trunks.test.mjs',
    'dialout.test.mjs',
    'dialpad-cluster.test.mjs',
    'dialpad.test.mjs',
    'roomsystem.test.mjs',
    'sipaccounts.test.mjs',
    'telephone.test.mjs',
  ],
  // make bench
  timing: ['whiteboard-timing.test.mjs', 'longhistory.test.mjs', 'calls.test.mjs', 'sidebar.test.mjs', 'player.test.mjs', 'hold.test.mjs', 'impairment.test.mjs', 'svc.test.mjs', 'layers.test.mjs', 'recording.test.mjs', 'prompt.test.mjs', 'data.test.mjs', 'cpu.test.mjs', 'captions.test.mjs'],
}

/** The suites of this run: the comma-separated list in SOTTO_SUITE, or the gate. */
export const selection = (process.env.SOTTO_SUITE || 'gate').split(',')

export const selected = (name) => selection.includes(name)

/** The value of a test's `skip` option that runs the test only in the named suite. */
export const unless = (name) => !selected(name) && `runs with SOTTO_SUITE=${name}`

/**
 * The files of the gate that run alone, as those of every other suite do. Without CPU time, browsers reduce their video resolution, miss the
 * deadline of an MLS commit and lose their sessions, calls ring out, and clicks in the full Chromium time out.
 */
export const exclusive = ['meeting.test.mjs', 'cluster.test.mjs', 'layers.test.mjs', 'workday.test.mjs', 'e2ee.test.mjs', 'devices.test.mjs']
