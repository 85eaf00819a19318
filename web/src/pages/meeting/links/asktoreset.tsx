import { openDialog } from '../../../ui/components/dialog';
import type { App } from '../../app';

/** Loads and opens the dialog in which a host resets a room's links. */
export function askToResetLinks(app: App, room = app.state.room): void {
  import('./resetdialog').then(({ ResetLinksDialog }) => openDialog(<ResetLinksDialog app={app} room={room} />), () => app.problem('network'));
}
