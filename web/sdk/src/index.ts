/**
 * Embeds Sotto meetings in your own page.
 *
 * {@link join} returns a {@link Meeting} for a custom interface: participants, video, devices and
 * the whole signaling protocol. {@link SottoRoom} (`<sotto-room>`) is the complete meeting
 * interface as a custom element.
 *
 * @packageDocumentation
 */

export { SottoRoom } from './element';
export { Meeting, join } from './meeting';
export type { Connection, Events, JoinOptions, Picture } from './meeting';
export { Failure } from '../../src/api';
export type { Alarm, AlarmKind, EncryptionMode, EncryptionStatus, GroupMember, MemberIdentity, MembershipChange } from '../../src/e2ee/status';
export type { IdentityService } from '../../src/account/issuer';
export type { Glimpse } from '../../src/frame';
export type { Device, Devices, MediaProblem } from '../../src/media';
export type { RecoveryStats } from '../../src/room';
export type { Lobby, Over, Own, OwnSource } from '../../src/state';
export type { ChatLine, Participant, Role, ServerEvent, Track } from '../../src/wire';
