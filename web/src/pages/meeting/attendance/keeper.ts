// Keeps a host's copy of the attendance current, so that it can be saved however the meeting ends.

import type { Room } from '../../../lib/meeting/room';
import type { State } from '../../../lib/meeting/state';
import { readTab, writeTab } from '../../../lib/settings';
import { tryStorage } from '../../../lib/storage';
import type { Store } from '../../../lib/store';
import { applyPage, createCopy, endStays, listPeople } from './copy';
import type { AttendanceCopy } from './copy';
import { saveAttendance } from './file';
import { finalAttendance } from './offer';

const minIntervalMs = 1000;
const storageKey = 'attendance';

interface Host {
  readonly store: Pick<Store<State, never>, 'get' | 'subscribe'>;
  readonly room: Pick<Room, 'ask'>;
}

const keepers = new WeakMap<Host, AttendanceKeeper>();

/** Returns the page's keeper, which the first call starts. */
export function keepAttendance(host: Host): AttendanceKeeper {
  const keeper = keepers.get(host) ?? new AttendanceKeeper(host);
  keepers.set(host, keeper);
  return keeper;
}

const isHosting = ({ screen, role }: State): boolean => screen === 'meeting' && role === 'host';

export class AttendanceKeeper {
  private readonly host: Host;
  private copy: AttendanceCopy | null = takeStoredCopy();
  /** The copy is from before this stay, and may be of an earlier meeting. */
  private isInherited = true;
  private revision = 0;
  private clockOffsetMs = 0;
  private connectedAt = 0;
  private last: State | undefined;
  private isStale = false;
  private isPolling = false;
  private reading: Promise<unknown> = Promise.resolve();

  constructor(host: Host) {
    this.host = host;
    host.store.subscribe((state) => this.follow(state));
    this.follow(host.store.get());
    // If the host reloads as the last participant, the server's list ends.
    addEventListener('pagehide', () => {
      if (!this.copy || this.copy.isPresentOnly || !isHosting(host.store.get())) return;
      endStays(this.copy, this.getTime());
      this.revision = 0;
      writeTab(storageKey, JSON.stringify(this.copy));
    });
  }

  /** Saves the attendance of the running meeting, from the copy if the server does not answer. */
  async download(): Promise<void> {
    await this.read(true).catch((error: unknown) => {
      if (!this.copy || this.isInherited) throw error;
    });
    if (this.copy) saveAttendance(this.copy, this.getTime());
  }

  private getTime(): number {
    return Date.now() + this.clockOffsetMs;
  }

  private follow(state: State): void {
    const { last, copy } = this;
    this.last = state;
    if (last?.link === 'open') this.connectedAt = this.getTime();
    if (state.screen !== 'over') finalAttendance.set(null);
    if (!isHosting(state)) {
      if (last && isHosting(last)) this.finishStay(state);
      if (!['over', 'preview', 'meeting'].includes(state.screen)) this.copy = null;
      return;
    }
    if (last && isHosting(last) && last.me !== state.me) {
      if (copy) endStays(copy, this.connectedAt);
      this.revision = 0;
    }
    this.isStale ||= !last || !isHosting(last) || last.people !== state.people || last.breakouts !== state.breakouts;
    if (this.isStale && !this.isPolling) void this.poll();
  }

  private finishStay({ screen, over }: State): void {
    const { copy, connectedAt } = this;
    [this.isInherited, this.revision] = [true, 0];
    if (!copy || copy.isPresentOnly || screen !== 'over' || over === 'removed') {
      this.copy = null;
      return;
    }
    const people = listPeople(copy, connectedAt);
    const continues = over !== 'ended' && people.filter(({ since }) => since).length > 1;
    const final = continues ? structuredClone(copy) : copy;
    endStays(copy, connectedAt);
    if (people.length > 1 || copy.peakViewers > 0) finalAttendance.set(() => saveAttendance(final, connectedAt));
  }

  private async poll(): Promise<void> {
    this.isPolling = true;
    while (this.isStale) {
      const state = this.host.store.get();
      if (!isHosting(state) || this.copy?.isPresentOnly) break;
      this.isStale = false;
      await this.read(false).catch(() => { this.isStale = true; });
      await new Promise((resolve) => setTimeout(resolve, minIntervalMs));
    }
    this.isPolling = false;
  }

  /** Reads the changes, or with `all` the whole list, after any earlier read. */
  private read(all: boolean): Promise<void> {
    const done = this.reading.then(() => this.readPages(all));
    this.reading = done.catch(() => undefined);
    return done;
  }

  private async readPages(all: boolean): Promise<void> {
    const { me, room } = this.host.store.get();
    for (let after = all ? 0 : this.revision, more = true; more;) {
      const page = await this.host.room.ask('attendance', { after });
      const state = this.host.store.get();
      if (state.me !== me || !isHosting(state)) return;
      const isOtherMeeting = this.isInherited && (this.copy?.room !== room || this.copy.meeting !== page.meeting);
      if (!this.copy || isOtherMeeting || (page.presentOnly && after === 0)) this.copy = createCopy(room, page.meeting);
      applyPage(this.copy, page);
      [this.isInherited, this.clockOffsetMs, this.revision] = [false, page.now - Date.now(), page.revision];
      [after, more] = [page.revision, !!page.more && page.revision > after];
    }
  }
}

function takeStoredCopy(): AttendanceCopy | null {
  const text = readTab(storageKey);
  writeTab(storageKey, '');
  return tryStorage(() => JSON.parse(text) as AttendanceCopy) ?? null;
}
