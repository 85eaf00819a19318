import type { OwnSource, State } from './state.js';
import type { RecordingEnd, Role, ServerEvent } from '../wire.js';
export interface RoomHooks {
    came(name: string): void;
    went(name: string, removed: boolean): void;
    mutedByHost(source: OwnSource): void;
    wrote(name: string, text: string): void;
    back(): void;
    /** `interrupted`: it was found stopped after a rejoin, as after a restart of the server. */
    recordingOver(ended: RecordingEnd | 'interrupted' | '', starterRemoved: boolean): void;
    raised(name: string): void;
    role(role: Role): void;
    linksReset?(): void;
    accessEnded?(): void;
    /** Reports whether the identity service has ended this browser's sign-in. */
    isRevoked?(): boolean;
}
/** The hooks of a client that reads the state instead. */
export declare const untold: RoomHooks;
/** Calls the hook that an event concerns, if any. `before` is the state before the event. */
export declare function announceEvent(hooks: RoomHooks, e: ServerEvent, before: State): void;
