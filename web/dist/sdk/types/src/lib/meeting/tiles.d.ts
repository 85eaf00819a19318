import type { ConnectorKind } from '../e2ee/status.js';
import type { State } from './state.js';
import type { Grade } from '../wire.js';
/** One picture on the stage. */
export interface Tile {
    key: string;
    participant: string;
    name: string;
    kind: 'person' | 'screen';
    self: boolean;
    host: boolean;
    connector?: ConnectorKind;
    telephone?: boolean;
    mid: string;
    video: string;
    muted: boolean;
    speaking: boolean;
    spoke: boolean;
    pinned: boolean;
    spotlight: boolean;
    hand: boolean;
    quality: Grade;
    connected: boolean;
}
/** Reports whether a tile may become the main view by itself. A connector without video has nothing to show. */
export declare const canBeMainView: (tile: Tile) => boolean;
/**
 * The tiles that are shown large, beside or above the others: the pinned one, those
 * that a host has put into the light, all shared screens, or, where the person
 * wants it so, whoever spoke last.
 */
export declare function largeTiles(s: State, all: readonly Tile[]): Tile[];
/** Why a tile arrives badly: the way up or down of this browser's own link, or the other's. */
export type Blame = 'up' | 'down' | 'theirs';
export declare function blame(all: readonly Tile[], tile: Tile): Blame;
/** The stage: shared screens of others first, then people in the order they came, oneself first. */
export declare function tiles(s: State): Tile[];
