import { openDialog } from '../../../ui/components/dialog';
import type { App } from '../../app';

/** Loads and opens the dialog with one of the user's rooms, or with all of them. */
export function openRoomsDialog(app: App, room = ''): void {
  import('./roomsdialog').then(({ RoomsDialog }) => openDialog(<RoomsDialog app={app} room={room} />), () => app.problem('network'));
}
