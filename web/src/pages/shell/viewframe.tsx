import type { ComponentChildren, VNode } from 'preact';
import { Notice } from '../../ui/components/feedback';
import { useScreen } from '../../ui/screen';
import { errorText } from '../../ui/i18n';
import { describeError, m } from '../../ui/text/messaging';
import { WaitingCard } from '../account/confirmation';
import type { Connection } from './connection';

/** A heading above a scrolling column. */
export function ViewFrame({ name, title, children }: { name: string; title: string; children: ComponentChildren }): VNode {
  useScreen(title);
  return (
    <main class="shell-view" data-view={name}>
      <div class="shell-column"><h1>{title}</h1>{children}</div>
    </main>
  );
}

/** Explains why a view has no messaging client. */
export function ConnectionStatus({ connection: { error, isOff, unconfirmed, retry } }: { connection: Connection }): VNode {
  if (error?.startsWith('misdirected')) return <Notice tone="danger" title={describeError(error)}>{errorText(error).hint}</Notice>;
  if (error) return <Notice tone="danger" title={describeError(error)} onRetry={isOff ? undefined : retry} />;
  return unconfirmed ? <WaitingCard unconfirmed={unconfirmed} /> : <p class="help" role="status">{m('loading')}</p>;
}
