import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { useCanWrite } from '../../pages/console/page';
import { describeError, showToast } from './feedback';
import { reloadQueries } from './query';
import { common } from './text';

export interface ButtonProps {
  /** If it returns a promise, the button is busy until that settles. Queries then reload, or the error is shown as a toast. */
  readonly onClick: () => unknown;
  readonly variant?: 'primary' | 'danger' | 'link';
  readonly small?: boolean;
  readonly disabled?: boolean;
  /** The button changes something, and is hidden on a read-only page. */
  readonly write?: boolean;
  /** A language-independent name for tests, rendered as data-action. */
  readonly action?: string;
  readonly children: ComponentChildren;
}

export function Button({ onClick, variant, small, disabled, write, action, children }: ButtonProps): VNode | null {
  const [busy, setBusy] = useState(false);
  if (!useCanWrite() && write) return null;
  const handleClick = (): void => {
    const result = busy ? undefined : onClick();
    if (!(result instanceof Promise)) return;
    setBusy(true);
    result.then(reloadQueries, (error: unknown) => {
      const { summary, detail } = describeError(error);
      showToast(`${summary}\n${detail}`.trim(), 'danger');
    }).finally(() => setBusy(false));
  };
  return (
    <button type="button" class={`button ${variant ?? ''} ${small ? 'small' : ''}`} disabled={disabled} aria-busy={busy} data-action={action} onClick={handleClick}>
      {children}
    </button>
  );
}

/** A value to be pasted elsewhere, such as a token or a URL, with a copy button. */
export function CopyValue({ value }: { value: string }): VNode {
  const [copied, setCopied] = useState(false);
  const copy = (): void => void navigator.clipboard.writeText(value).then(() => setCopied(true), () => setCopied(false));
  return <div class="copy"><code>{value}</code><Button small action="copy" onClick={copy}>{common(copied ? 'copied' : 'copy')}</Button></div>;
}
