import type { State } from './state.js';
import type { TrackView } from '../wire.js';
/** A tile in pixels of the screen; width 0: it cannot be seen. */
export interface Shown {
    width: number;
    height: number;
    pinned: boolean;
}
/** How every picture of the others is shown, by its track; sizes are by the keys of tiles. */
export declare function viewsOf(s: State, sizes: ReadonlyMap<string, Shown>): Map<string, Shown>;
/** One seat's views. */
export declare class Views {
    private readonly send;
    private wanted;
    private readonly told;
    private timer;
    private due;
    private sentAt;
    private isHiddenByDefault;
    constructor(send: (views: TrackView[]) => Promise<unknown>);
    /** How all pictures of the others are shown from now on. */
    show(views: ReadonlyMap<string, Shown>): void;
    /** Says whether the server hides every track, present or future, until it is told its view. */
    setHiddenByDefault(hidden: boolean): void;
    close(): void;
    private findTold;
    private changes;
    private schedule;
    private flush;
    private failed;
}
