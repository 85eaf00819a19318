import type { State } from '../lib/meeting/state';
import type { App } from './app';

/** What the root passes to every screen and top-level dialog. */
export interface ViewProps {
  readonly app: App;
  readonly state: State;
}
