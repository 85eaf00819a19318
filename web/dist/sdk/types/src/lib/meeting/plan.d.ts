import type { When } from '../route.js';
import type { Invitation, Recurrence } from '../wire.js';
/** A meeting that was scheduled. */
export interface Plan extends When {
    room: string;
    title: string;
    code: string;
    stored?: boolean;
    hostUntil?: number;
    series?: {
        repeat: Recurrence;
        lastAt: number;
        timeZone?: string;
    };
    invitation?: Omit<Invitation, 'meeting'>;
}
