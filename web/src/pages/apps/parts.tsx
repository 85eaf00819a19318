// The context, rows and dialogs that the sections of the apps page share.

import { createContext } from 'preact';
import type { ComponentChildren, VNode } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { failureOf } from '../../lib/api';
import type { MessagingClient } from '../../lib/messaging/client';
import { Avatar } from '../../ui/components/avatar';
import { Button } from '../../ui/components/button';
import { Dialog, FormDialog, openDialog, useCloseDialog } from '../../ui/components/dialog';
import type { Confirmation } from '../../ui/components/dialog';
import { ConflictError } from '../../ui/components/conflict';
import { ErrorDescriber, Loaded, Notice } from '../../ui/components/feedback';
import type { ErrorDescription } from '../../ui/components/feedback';
import { useLeaveGuard } from '../../ui/components/leaveguard';
import type { Query } from '../../ui/components/query';
import { a } from '../../ui/text/apps';
import { describeError, findErrorCode } from '../../ui/text/messaging';
import { describeScope } from '../account/oauth/api';
import { saveFile } from '../messages/saving';
import type { Shell } from '../messages/shell';
import type { Actor } from './actor';
import type { App } from './api';

export interface Page {
  readonly shell: Shell;
  /** The user's own client, also while the actor is a bot. */
  readonly client: MessagingClient;
  readonly actor: Actor & { readonly bot?: App };
}

const PageContext = createContext<Page | null>(null);

/** For these codes, only the server's text names the field or the limit. */
const generalCodes = new Set(['bad_request', 'conflict', 'forbidden']);

function describeFailure(error: unknown): ErrorDescription {
  if (error instanceof ConflictError) return error.describe();
  const failure = failureOf(error);
  const code = findErrorCode(error, (cause) => a.has(`error.${cause}`));
  const key = `error.${code}`;
  return { summary: a.has(key) ? a(key) : describeError(code), detail: generalCodes.has(code) ? failure.message : '', detailLanguage: 'en' };
}

export function PageProvider({ page, children }: { page: Page; children: ComponentChildren }): VNode {
  return (
    <PageContext.Provider value={page}>
      <ErrorDescriber.Provider value={describeFailure}><div class="apps stack">{children}</div></ErrorDescriber.Provider>
    </PageContext.Provider>
  );
}

export function usePage(): Page & { showDialog(dialog: VNode): void; confirm(confirmation: Confirmation): void } {
  const page = useContext(PageContext);
  if (!page) throw new Error('apps: component rendered without its context');
  const showDialog = (dialog: VNode): void => openDialog(<PageProvider page={page}>{dialog}</PageProvider>);
  const confirm = ({ title, message, label, run }: Confirmation): void =>
    showDialog(<FormDialog name="confirm" title={title} submitLabel={label} danger onSubmit={run}><p>{message}</p></FormDialog>);
  return { ...page, showDialog, confirm };
}

export function CardList<T>({ query, empty, children }: { query: Query<readonly T[]>; empty: string; children(item: T): VNode }): VNode {
  const renderItems = (items: readonly T[]): VNode =>
    (items.length > 0 ? <ul class="apps-list">{items.map((item) => children(item))}</ul> : <p class="shell-empty">{empty}</p>);
  return <Loaded query={query}>{renderItems}</Loaded>;
}

interface CardProps {
  readonly name: string;
  readonly note: ComponentChildren;
  readonly tags?: ComponentChildren;
  readonly actions: ComponentChildren;
  readonly children?: ComponentChildren;
}

export function Card({ name, note, tags, actions, children }: CardProps): VNode {
  return (
    <li class="apps-card">
      <header>
        <Avatar name={name} />
        <div><div class="row"><h2><bdi>{name}</bdi></h2>{tags}</div><p class="help">{note}</p></div>
      </header>
      {children}
      <div class="row" role="group" aria-label={name}>{actions}</div>
    </li>
  );
}

export function Tag({ warning, children }: { warning?: boolean; children: ComponentChildren }): VNode {
  return <span class={warning ? 'apps-tag warning' : 'apps-tag'}>{children}</span>;
}

/** Says what an app can read and do. Its owner cannot word this. */
export function AccessList({ kind, scopes }: Pick<App, 'kind' | 'scopes'>): VNode {
  const items = kind === 'oauth' ? (scopes ?? []).map(describeScope) : [a(`access.${kind}`), a(`access.${kind}.more`)];
  return <div class="apps-access"><h3>{a('access')}</h3><ul>{items.map((text) => <li key={text}>{text}</li>)}</ul></div>;
}

export function CopyField({ name, label, value, fileName }: { name: string; label: string; value: string; fileName?: string }): VNode {
  const [copied, setCopied] = useState(false);
  const copyValue = (): void => void navigator.clipboard.writeText(value).then(() => setCopied(true), () => setCopied(false));
  const saveValue = (): Promise<void> => {
    const blob = new Blob([value]);
    return saveFile({ name: fileName ?? name, size: blob.size }, blob.stream(), new AbortController().signal);
  };
  return (
    <div class="field" role="group" aria-label={label}>
      <span class="label">{label}</span>
      <code class="apps-value" data-value={name}>{value}</code>
      <div class="row">
        {fileName && <Button small icon="download" action="download" onClick={saveValue}>{a('download')}</Button>}
        <Button small icon={copied ? 'check' : 'copy'} action="copy" aria-live="polite" onClick={copyValue}>{a(copied ? 'copied' : 'copy')}</Button>
      </div>
    </div>
  );
}

/** Shows a credential that cannot be read again. */
export function SecretDialog({ title, help, children }: { title: string; help: string; children: ComponentChildren }): VNode {
  const close = useCloseDialog();
  useLeaveGuard(a('secretOnce'));
  return (
    <Dialog name="secret" title={title} lightDismiss={false}>
      <div class="stack">
        <p>{help}</p>
        {children}
        <Notice tone="warning">{a('secretOnce')}</Notice>
        <div class="row end"><Button variant="primary" action="done" onClick={close}>{a('done')}</Button></div>
      </div>
    </Dialog>
  );
}
