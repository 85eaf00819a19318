// The part of a meeting's whiteboard that is in the first load.

import { lazy } from '../../../ui/components/lazy';

export const WhiteboardSlot = lazy(() => import('../secondarydialogs').then((module) => module.WhiteboardSlot), () => null);
