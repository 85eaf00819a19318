// Captions load with the secondary dialogs.

import { lazy } from '../../../ui/components/lazy';

export const Captions = lazy(() => import('../secondarydialogs').then((module) => module.Captions), () => null);
export const CaptionStrip = lazy(() => import('../secondarydialogs').then((module) => module.CaptionStrip), () => null);
