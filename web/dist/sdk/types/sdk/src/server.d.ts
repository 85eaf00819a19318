/**
 * The back end of an application: creates and manages rooms, signs join tokens and verifies webhooks.
 * Never load it in a page, because it takes the API key.
 *
 * @packageDocumentation
 */
export { Application, ServerError, verifyWebhook } from './application.js';
export type { ApplicationOptions, CreatedRoom, ParticipantSelection, RoomOptions, TokenOptions, WebhookEvent } from './application.js';
export type { Participant, Webhook } from '../../src/lib/wire.js';
