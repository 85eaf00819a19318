import type { Room } from '../../lib/meeting/room';
import type { Action, State } from '../../lib/meeting/state';
import type { Store } from '../../lib/store';
import type { AccountHost } from '../account/host';
import type { Navigation } from '../navigation';

/** What the messages page needs from the application around it. */
export interface Shell extends Pick<AccountHost, 'account' | 'open' | 'visit' | 'goHome' | 'setLanguage' | 'notice' | 'copy'> {
  readonly navigation: Navigation;
  readonly store: Store<State, Action>;
  readonly state: State;
  readonly room: Pick<Room, 'ask'>;
  leave(): void;
  readonly meetings: { invitations?: { refresh(): Promise<void> }; refresh(): void; createShared(space: string): Promise<{ room: string; link: string }> };
}
