import { Signal } from '../../../ui/signal';

export const isBoardOpen = new Signal(false);

/** Whether the user's screen share is the presented whiteboard. */
export const isBoardShared = new Signal(false);
