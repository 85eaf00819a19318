import type { Account } from '../../lib/account/account';
import type { Language, Text } from '../../ui/i18n';

/** What the account pages need from the application that shows them. */
export interface AccountHost {
  readonly account: Account;
  readonly state: { readonly screen: string; readonly name: string };
  /** Shows the page that the current URL names. */
  open(): Promise<void>;
  visit(path: string): void;
  goHome(): void;
  /** Continues to the page that asked for the sign-in. */
  signedIn(): void;
  setLanguage(language: Language): void;
  setName(name: string): void;
  notice(text: Text, tone?: 'warn'): void;
  /** Writes to the clipboard, and shows `done` as a notice. */
  copy(text: string, done: Text, tone?: 'warn'): Promise<void>;
}

/** The props of a component that uses only the named members of the host. */
export interface HostProps<Member extends keyof AccountHost> { readonly app: Pick<AccountHost, Member> }
