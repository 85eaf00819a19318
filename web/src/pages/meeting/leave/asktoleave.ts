import type { App } from '../../app';

/** Leaves at once, or opens the dialog for a host who would leave others behind, and for anyone in a locked meeting. */
export function askToLeave(app: App): void {
  const { role, breakouts, knocks, people, door } = app.state;
  if (door.locked || (role === 'host' && ((people.length > 1 && !app.navigation.isOneToOne) || knocks.length > 0 || breakouts.rooms.length > 0))) app.dialog('leave');
  else app.leave();
}
