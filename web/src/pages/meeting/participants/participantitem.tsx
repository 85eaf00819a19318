// A row of the participant list. Text that the node supplies unvalidated is rendered inside an error
// boundary, so that a malformed roster entry cannot remove a key holder's row.

import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ConnectorKind, EncryptionMode, GroupMember } from '../../../lib/e2ee/status';
import { isViewerLinkId } from '../../../lib/e2ee/viewersecret';
import { chooseName, destinationOf, findParticipant, isPersonRow, looksAlike } from '../../../lib/meeting/rows';
import type { ParticipantRow } from '../../../lib/meeting/rows';
import { Avatar } from '../../../ui/components/avatar';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { Button, IconButton } from '../../../ui/components/button';
import { Checkbox } from '../../../ui/components/fields';
import { Icon } from '../../../ui/components/icon';
import type { IconName } from '../../../ui/components/icon';
import { memo } from '../../../ui/components/memo';
import { MenuButton } from '../../../ui/components/menu';
import { t } from '../../../ui/text/dialogs';
import type { App } from '../../app';
import { summarizeCertification } from '../encryption/certification';
import { IdentityBadge, describeIdentity } from '../encryption/identity';
import type { IdentityLabel } from '../encryption/identity';
import { VideoProblem } from '../telephone/roomsystems';
import { canCopyViewerLink, hasSharedViewerLink, reopenViewerLink, revokeViewerLink } from '../viewerlink';
import { AffiliationBadges } from '../waitingroom/affiliation';
import { listParticipantActions } from './actions';
import { InlineConfirmation } from './confirmation';
import { connectorKinds, describeConnector, titleOfRow } from './kinds';
import { PhoneAvatar } from './phoneavatar';
import { removeWithAudience } from './removal';

export interface ListedParticipant extends ParticipantRow {
  readonly member: GroupMember | undefined;
  readonly rosterName: string | undefined;
  readonly encryptionMode: EncryptionMode;
  /** The user's name, which the participant may imitate. */
  readonly ownName: string;
  readonly isSelf: boolean;
  readonly isExternal: boolean;
  readonly isNonMember: boolean;
  readonly isMuted: boolean;
  /** Audio of a screen share is being sent. */
  readonly sharesAudio: boolean;
  /** At which the user hears the participant, from 0 to 1. */
  readonly volume: number;
  /** When the hand was raised; 0 if it is lowered. */
  readonly hand: number;
  /** For a host: the name of the participant's room, unless it is the host's own. */
  readonly otherRoom: string | undefined;
}

interface ItemProps {
  readonly app: App;
  readonly participant: ListedParticipant;
  readonly canModerate: boolean;
  readonly isSpeaker: boolean;
  readonly isConfirming: boolean;
}

export const ParticipantItem = memo((props: ItemProps) => {
  const { id, kind, keyHolder, presence } = props.participant;
  let content: VNode;
  if (kind === 'person' || kind === 'telephone') content = <Person {...props} />;
  else if (kind === 'viewers' && isViewerLinkId(id)) content = <ViewerLink {...props} />;
  else if (kind === 'viewers' && !keyHolder) content = <Broadcast {...props} />;
  else content = <Connector {...props} kind={kind} />;
  return <li data-participant={id} data-presence={presence}>{content}</li>;
});

function Person(props: ItemProps): VNode {
  const { app, participant, canModerate, isSpeaker, isConfirming } = props;
  const { id, kind, entry, isSelf, isMuted } = participant;
  const name = titleOfRow(participant);
  const identity = describeIdentity(participant.member, participant.rosterName, participant.encryptionMode);
  return (
    <>
      <div class={isSpeaker && !isMuted ? 'person speaking' : 'person'}>
        {kind === 'telephone' ? <PhoneAvatar /> : <Avatar name={name} />}
        <div class="person-words">
          <span class="person-title"><bdi class="person-name">{isSelf ? t('meeting.you', { name }) : name}</bdi><IdentityBadge identity={identity} /></span>
          {identity?.email && <bdi class="person-account">{identity.email}</bdi>}
          {participant.isNonMember && <span class="person-notes"><span class="affiliation" data-affiliation="guest" data-non-member><Icon name="warning" /><span>{t('space.nonMember')}</span></span></span>}
          {kind === 'telephone' && <span class="person-notes"><AffiliationBadges clients={[{ ...entry, telephone: true }]} /></span>}
          <ErrorBoundary><PersonNotes participant={participant} identity={identity} /></ErrorBoundary>
          {entry?.video && <VideoProblem video={entry.video} />}
          <Presence participant={participant} />
        </div>
        {participant.hand > 0 && <span class="person-hand" role="img" aria-label={t('meeting.hand')} title={t('meeting.hand')}><Icon name="hand" /></span>}
        {participant.sharesAudio && <SharedAudioState {...props} />}
        {canModerate && !isSelf && !isMuted
          ? <IconButton icon="mic" label={t('people.mute', { name })} action="mute" onClick={() => void app.requests.muteOther(id)} />
          : (entry || participant.otherRoom) && <MicrophoneState isMuted={isMuted} />}
        <ParticipantMenu {...props} />
      </div>
      {isConfirming && <RemovalConfirmation {...props} />}
    </>
  );
}

function SharedAudioState({ app, participant, canModerate }: ItemProps): VNode {
  if (!canModerate || participant.isSelf) return <span class="person-mic"><Icon name="sound" /></span>;
  const track = participant.entry?.tracks.find(({ source }) => source === 'screen-audio')?.id;
  const label = t('people.mute.screenAudio', { name: titleOfRow(participant) });
  return <IconButton icon="sound" label={label} action="mute-screen-audio" onClick={() => void app.requests.muteOther(participant.id, track)} />;
}

function MicrophoneState({ isMuted }: { isMuted: boolean }): VNode {
  if (!isMuted) return <span class="person-mic"><Icon name="mic" /></span>;
  return <span class="person-mic off"><Icon name="micOff" /><span class="said">{t('meeting.muted')}</span></span>;
}

function PersonNotes({ participant, identity }: { participant: ListedParticipant; identity: IdentityLabel | null }): VNode | null {
  const { entry, keyHolder, isSelf, isExternal } = participant;
  const isCaller = participant.kind === 'telephone';
  const notes = [
    participant.otherRoom,
    identity?.mismatch,
    ...listNameWarnings(participant),
    entry?.role === 'host' && t('meeting.host'),
    entry?.onStage && t('promotion.fromAudience'),
    entry?.role === 'captioner' && t('captions.title'),
    ...(keyHolder && isCaller ? summarizeCertification(keyHolder) : []),
    !identity && !isCaller && isExternal && (entry?.domain || t('people.guest')),
    !identity?.email.endsWith(`@${identity.organization}`) && identity?.organization,
    entry?.spotlight && t('meeting.spotlight'),
    entry && !entry.connected && !isSelf && t('meeting.away'),
    entry?.withheld && t(isSelf ? 'consent.withheld.self' : 'consent.withheld'),
    entry?.tracks.some((track) => track.source === 'screen') && t(participant.sharesAudio ? 'people.sharing.audio' : 'people.sharing'),
    participant.volume < 1 && t('volume.level', { percent: Math.round(100 * participant.volume) }),
  ].filter(Boolean).join(' · ');
  return notes ? <span class="person-notes">{notes}</span> : null;
}

/** Lists what the node or a member could use to pass one participant off as another. */
function listNameWarnings({ name, keyHolder, ownName, isSelf }: ListedParticipant): (string | false)[] {
  if (!keyHolder || isSelf) return [];
  const joinedAs = chooseName(keyHolder.name);
  return [
    [ownName, t('meeting.you', { name: ownName })].some((other) => looksAlike(name, other)) && t('holder.sameName'),
    keyHolder.identity?.state !== 'verified' && joinedAs !== '' && joinedAs !== name && t('e2ee.member.renamed', { name: joinedAs }),
  ];
}

function Connector(props: ItemProps & { kind: ConnectorKind }): VNode {
  const { participant, kind, isConfirming } = props;
  const notes = participant.keyHolder ? describeConnector(participant.keyHolder).join(' · ') : '';
  return (
    <>
      <Service participant={participant} icon={connectorKinds[kind].glyph} title={titleOfRow(participant)} notes={notes}><ParticipantMenu {...props} /></Service>
      {isConfirming && <RemovalConfirmation {...props} />}
    </>
  );
}

const countViewers = ({ entry }: ParticipantRow): string => t('people.watching', { count: entry?.viewers ?? 0 });

/** The viewers of an unencrypted broadcast, or an unencrypted outgoing stream. */
function Broadcast({ app, participant, canModerate, isConfirming }: ItemProps): VNode {
  const destination = destinationOf(participant);
  const closure = participant.entry?.closedBy;
  const notes = destination ? t('stream.live', { name: destination }) : countViewers(participant) + (closure ? ` · ${t(`viewerLink.closed.${closure}`)}` : '');
  const label = t('people.broadcast.end');
  return (
    <>
      <Service participant={participant} icon="broadcast" title={t('people.broadcast')} notes={notes}>
        {canModerate && <IconButton icon="close" label={label} action="remove" onClick={() => app.requests.confirm(participant.id)} />}
      </Service>
      {canModerate && closure === 'removal' && !isConfirming && <ReopenButton app={app} />}
      {isConfirming && (
        <InlineConfirmation app={app} label={label} question={t(destination ? 'stream.end.ask' : 'people.broadcast.ask')} onConfirm={() => void app.requests.remove(participant.id)} />
      )}
    </>
  );
}

function ViewerLink({ app, participant, canModerate, isConfirming }: ItemProps): VNode {
  const { glyph, title, note } = connectorKinds.viewers;
  const label = t('viewerLink.revoke');
  const closure = participant.entry?.closedBy;
  return (
    <>
      <Service participant={participant} icon={glyph} title={t(title)} notes={`${countViewers(participant)} · ${t(closure ? `viewerLink.closed.${closure}` : note)}`}>
        {canModerate && <IconButton icon="link" label={t('people.watch')} action="copy-viewer-link" onClick={() => void app.meetings.copyWatchLink()} />}
        {canModerate && <IconButton icon="close" label={label} action="revoke-viewer-link" onClick={() => app.requests.confirm(participant.id)} />}
      </Service>
      {canModerate && closure === 'removal' && !isConfirming && <ReopenButton app={app} />}
      {isConfirming && (
        <InlineConfirmation app={app} label={label} question={t('viewerLink.revoke.ask')} action="confirm-revoke" onConfirm={() => void revokeViewerLink(app, participant.id)} />
      )}
    </>
  );
}

function ReopenButton({ app }: { app: App }): VNode {
  return <div class="row end"><Button small action="reopen-viewer-link" onClick={() => void reopenViewerLink(app)}>{t('viewerLink.reopen')}</Button></div>;
}

interface ServiceProps { participant: ParticipantRow; icon: IconName; title: string; notes: string; children: ComponentChildren }

function Service({ participant, icon, title, notes, children }: ServiceProps): VNode {
  return (
    <div class="person">
      <span class="avatar broadcast" aria-hidden="true"><Icon name={icon} /></span>
      <div class="person-words"><span class="person-name">{title}</span><span class="person-notes">{notes}</span><Presence participant={participant} /></div>
      {children}
    </div>
  );
}

function Presence({ participant: { presence, keyHolder } }: { participant: ParticipantRow }): VNode | null {
  return presence === 'here' || !keyHolder ? null : <span class="person-presence">{t(`holder.${presence}`)}</span>;
}

function ParticipantMenu({ app, participant }: ItemProps): VNode {
  const name = titleOfRow(participant);
  return <MenuButton label={t('person.more', { name })} menuLabel={name} action="person" entries={() => listParticipantActions(app, participant.id)} />;
}

/** Lists what a removal does besides disconnecting the participant. */
function listRemovalEffects(app: App, participant: ListedParticipant): string[] {
  if (!isPersonRow(participant)) return [];
  const { entry, kind } = participant;
  const own = findParticipant(app.state.people, app.state.me);
  const isOwnDevice = !!entry && entry.domain === own?.domain && (entry.subject ?? entry.name) === (own?.subject ?? own?.name);
  const usesLinks = !app.state.application;
  const hasOtherDevices = (!entry || !!(entry.domain ?? entry.subject)) && !isOwnDevice;
  return [
    hasOtherDevices && t('people.remove.devices'),
    usesLinks && t('people.remove.effect'),
    usesLinks && kind === 'person' && (hasOtherDevices || entry?.role === 'host') && t('people.remove.hostLink'),
  ].filter((effect) => effect !== false);
}

function RemovalConfirmation({ app, participant }: ItemProps): VNode {
  const [keepsAudience, setKeepsAudience] = useState(false);
  const name = titleOfRow(participant);
  const mayHaveLink = participant.kind === 'person' && !participant.entry?.encoder && hasSharedViewerLink(app.state);
  const replacement = app.state.door.locked ? 'people.remove.audience.replaced.locked' : 'people.remove.audience.replaced';
  const remove = (): Promise<void> => (mayHaveLink ? removeWithAudience(app, participant.id, keepsAudience ? 'keep' : 'disconnect') : app.requests.remove(participant.id));
  return (
    <InlineConfirmation
      app={app} label={t('person.remove')} question={t('people.remove.ask', { name })} help={listRemovalEffects(app, participant).join(' ')}
      confirmLabel={t('people.remove.yes')} onConfirm={() => void remove()}
    >
      {mayHaveLink && (
        <>
          <p class="help" role="status">{keepsAudience ? t('people.remove.audience.kept', { name }) : t(canCopyViewerLink(app.state) ? replacement : 'people.remove.audience.revoked')}</p>
          <Checkbox name="keep-audience" label={t('people.remove.audience')} value={keepsAudience} onChange={setKeepsAudience} />
        </>
      )}
    </InlineConfirmation>
  );
}
