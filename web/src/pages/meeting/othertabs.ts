// Finds a meeting in the browser's other tabs. Each tab in a meeting holds a shared Web Lock, which
// the browser releases even after a crash. Stealing the lock makes those tabs leave.

import type { ControllerContext } from './context';

const nameLock = (room: string): string => `sotto-meeting ${room}`;
/** Undefined in an insecure context. Its methods reject where storage is blocked. */
const getLocks = (): LockManager | undefined => navigator.locks;

let roomToMove = '';

/** Call it only while this tab is not in the room. */
export async function isOpenInOtherTab(room: string): Promise<boolean> {
  const snapshot = await getLocks()?.query().catch(() => null);
  return snapshot?.held?.some(({ name }) => name === nameLock(room)) ?? false;
}

/** Makes the other tabs leave a room once this one has joined it, so that a failed join ends nothing. '' cancels that. */
export function moveCallOnJoin(room: string): void {
  roomToMove = room;
}

async function holdLock(room: string, released: Promise<void>): Promise<void> {
  const steals = roomToMove === room;
  roomToMove = '';
  if (steals) await getLocks()?.request(nameLock(room), { steal: true }, () => undefined);
  await getLocks()?.request(nameLock(room), { mode: 'shared' }, () => released);
}

export function announceMeetingToTabs(app: ControllerContext): void {
  let release: (() => void) | null = null;
  const leaveIfStolen = (error: unknown): void => {
    if (!release || !(error instanceof DOMException) || error.name !== 'AbortError') return;
    app.room.leave();
    app.store.dispatch({ type: 'over', over: 'replaced' });
  };
  app.store.subscribe(({ screen, linkedRoom }) => {
    if (screen !== 'meeting') {
      release?.();
      release = null;
    } else if (!release) {
      holdLock(linkedRoom, new Promise((resolve) => { release = resolve; })).catch(leaveIfStolen);
    }
  });
}
