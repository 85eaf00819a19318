// The part of App that its controllers use. They import this and not App, which imports them.

import type { Account } from '../../lib/account/account';
import type { Room } from '../../lib/meeting/room';
import type { Action, Notice, State } from '../../lib/meeting/state';
import type { Store } from '../../lib/store';
import type { Text } from '../../ui/i18n';

export interface ControllerContext {
  readonly store: Store<State, Action>;
  readonly state: State;
  readonly room: Room;
  readonly account: Account;
  notice(text: Text, tone?: Notice['tone']): void;
  /** Shows the message of an error code as a notice. */
  problem(code: string): void;
}
