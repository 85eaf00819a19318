// The part of a meeting's whiteboard that is in the first load.

import { lazy } from '../../../ui/components/lazy';
import { Signal } from '../../../ui/signal';

export const isBoardOpen = new Signal(false);

export const WhiteboardSlot = lazy(() => import('../secondarydialogs').then((module) => module.WhiteboardSlot), () => null);
