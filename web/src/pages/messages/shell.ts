import type { AccountHost } from '../account/host';

/** What the messages page needs from the application around it. */
export interface Shell extends Pick<AccountHost, 'account' | 'state' | 'open' | 'visit' | 'goHome' | 'setLanguage' | 'notice' | 'copy'> {
  readonly meetings: { createShared(): Promise<{ room: string; link: string }> };
  /** Opens the preview of a meeting. */
  go(room: string): Promise<void>;
}
