/**
 * The back end of an application: creates and manages rooms, signs join tokens, verifies webhooks
 * and downloads recordings.
 * Never load it in a page, because it takes the API key.
 *
 * @packageDocumentation
 */

export { Application, ServerError, createRecordingKey, verifyWebhook } from './application';
export type { ApplicationOptions, CreatedRoom, ParticipantSelection, RoomOptions, TokenOptions, WebhookEvent } from './application';
export type { Knocker, Participant, RecordingVideo, Webhook } from '../../src/lib/wire';
