import type { Publishing } from '../../../lib/meeting/publishing';
import type { App } from '../../app';

/** Loads the support for room systems when the first one joins. */
export function awaitRoomSystem(app: App, publishing: Publishing): void {
  const unsubscribe = app.store.subscribe((s) => {
    if (!s.people.some((p) => p.video)) return;
    unsubscribe();
    void import('../secondarydialogs').then((module) => module.followRoomSystems(app, publishing));
  });
}
