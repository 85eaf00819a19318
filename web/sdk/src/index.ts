/**
 * Embeds Sotto meetings in your own page.
 *
 * {@link join} returns a {@link Meeting} for a custom interface: participants, video, devices and
 * the whole signaling protocol. {@link SottoRoom} (`<sotto-room>`) is the complete meeting
 * interface as a custom element. {@link connectMessaging} returns a client of encrypted spaces.
 *
 * @packageDocumentation
 */

export { SottoRoom } from './element';
export { Meeting, join } from './meeting';
export type { Connection, Events, JoinOptions, Picture } from './meeting';
export { resetLinks } from './links';
export type { ResetLinksOptions } from './links';
export { connectBot } from './bot';
export type { BotOptions } from './bot';
export { connectSignedUser } from './signed';
export type { SignedUserOptions } from './signed';
export { isBot } from '../../src/account/identity';
export { confirmSignIn, connectMessaging } from './messaging';
export type { ConfirmSignInOptions, MessagingOptions } from './messaging';
export type { Activity } from '../../src/messaging/activity';
export type { Attachment, Preview, StoredFile } from '../../src/messaging/attachment';
export type { Draft, MessagingClient, MessagingEvents, NewGroup } from '../../src/messaging/client';
export type { Directory, Person } from '../../src/messaging/directory';
export type { ExportProgress } from '../../src/messaging/export';
export type { Files } from '../../src/messaging/files';
export { locateMatches } from '../../src/messaging/matches';
export type { TextRange } from '../../src/messaging/matches';
export type { Member, Members } from '../../src/messaging/members';
export type { Content, Message } from '../../src/messaging/message';
export type { Outbox } from '../../src/messaging/outbox';
export type { OutboxEntry } from '../../src/messaging/outboxstore';
export type { Push } from '../../src/messaging/push';
export type { SearchHit, SearchQuery, SearchResults } from '../../src/messaging/search';
export type { PageRequest, Space, SpaceInfo } from '../../src/messaging/space';
export type { Page, Timeline } from '../../src/messaging/timeline';
export type { Upload, UploadState } from '../../src/messaging/upload';
export type { Notify, Presence } from '../../src/messaging/wire';
export { Failure } from '../../src/api';
export type { Alarm, AlarmKind, Certification, EncryptionMode, EncryptionStatus, GroupMember, MemberIdentity, MembershipChange } from '../../src/e2ee/status';
export type { ConsentReason, ConsentTopic } from '../../src/e2ee/sendconsent';
export type { ConnectorKind, KeyHolder, Presence as KeyHolderPresence } from '../../src/e2ee/status';
export type { ParticipantRow } from '../../src/rows';
export type { IdentityService } from '../../src/account/issuer';
export type { Glimpse } from '../../src/frame';
export type { Device, Devices, MediaProblem } from '../../src/media';
export type { RecoveryStats } from '../../src/room';
export type { Lobby, Over, Own, OwnSource } from '../../src/state';
export type { ChatLine, Knocker, Participant, Permissions, Role, ServerEvent, Track } from '../../src/wire';
