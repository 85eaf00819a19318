// The meeting screen. Data from the node can make a part throw, which must not take a security
// indicator with it: each part has its own error boundary, and this component computes nothing.

import type { ComponentType, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { joinClasses } from '../../../ui/classes';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { useStore } from '../../../ui/hooks';
import { useScreen } from '../../../ui/screen';
import { CaptionStrip, Captions } from '../captions/lazy';
import { ChatPanel } from '../chat/lazy';
import { ControlBar } from '../controls/controlbar';
import { EncryptionStrip, LockButton, WithheldStrip } from '../encryption/indicators';
import { ParticipantPanel } from '../participants/lazy';
import { PollPanel, PollStrip } from '../polls/lazy';
import { ClosedLinkStrip, QuestionMark, QuestionPanel, QuestionStrip } from '../questions/lazy';
import { Reactions } from '../stage/overlays';
import { PictureInPicture } from '../stage/pictureinpicture';
import { Stage } from '../stage/stage';
import { nameMeeting } from '../title';
import type { ViewProps } from '../../viewprops';
import { WhiteboardSlot } from '../whiteboard/lazy';
import { ArchiveMark, CallStrip, directCallTitle } from './call';
import { BreakoutLossStrip, BreakoutStrip, RulesStrip, UnrecordedStrip, WaitingStrip } from './lazystrips';
import { BroadcastMark, ExternalMark, KeyHolderMarks, LockedMark, MarkAnnouncement, RecordingMark } from './marks';
import { BlockedAudioStrip, CanceledStrip, ConnectionBanner, InterruptionStrip, SharingStrip } from './strips';

const marks = [LockButton, KeyHolderMarks, RecordingMark, BroadcastMark, ExternalMark, ArchiveMark, LockedMark, QuestionMark];
const strips = [ConnectionBanner, CanceledStrip, WaitingStrip, EncryptionStrip, WithheldStrip, UnrecordedStrip, BreakoutLossStrip, BreakoutStrip, RulesStrip, SharingStrip, InterruptionStrip, BlockedAudioStrip, PollStrip, ClosedLinkStrip, QuestionStrip, CaptionStrip, CallStrip];
const panels = { chat: ChatPanel, people: ParticipantPanel, polls: PollPanel, questions: QuestionPanel };

/** With `floatingControls`, it is a small window above another page. */
export function MeetingScreen({ floatingControls, ...props }: ViewProps & { floatingControls: VNode | null }): VNode {
  const isFloating = floatingControls !== null;
  const title = useStore(directCallTitle) || nameMeeting(props.state);
  useScreen(isFloating ? null : title);
  const [pictureInPicture] = useState(() => new PictureInPicture());
  useLayoutEffect(() => () => pictureInPicture.close(), [pictureInPicture]);
  const { panel, link, media } = props.state;
  const isInterrupted = link === 'rejoining' || link === 'closing' || media === 'interrupted';
  const isolate = (Part: ComponentType<ViewProps>): VNode => <ErrorBoundary><Part {...props} /></ErrorBoundary>;
  return (
    <div class={joinClasses('meeting', panel !== '' && 'with-panel', isInterrupted && 'troubled', isFloating && 'floating')}
      role={isFloating ? 'region' : undefined} aria-label={isFloating ? title : undefined}>
      <div class="meeting-main" role={isFloating ? undefined : 'main'}>
        <div class="recording" role="status" aria-live="polite">
          <div class="marks">{marks.map(isolate)}</div>
          {isolate(MarkAnnouncement)}
        </div>
        <div class="strips">{strips.map(isolate)}</div>
        <ErrorBoundary><Stage {...props} compact={isFloating} pictureInPicture={pictureInPicture} /></ErrorBoundary>
        {props.state.hasWhiteboard && isolate(WhiteboardSlot)}
        <div class="air">{isolate(Reactions)}{isolate(Captions)}</div>
      </div>
      <div class="side">{panel !== '' && isolate(panels[panel])}</div>
      <ErrorBoundary>{floatingControls ?? <ControlBar {...props} onPictureInPicture={() => pictureInPicture.toggle()} />}</ErrorBoundary>
    </div>
  );
}
