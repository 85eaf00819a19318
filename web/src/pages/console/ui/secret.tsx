import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from '../../../ui/components/button';
import { Dialog, openDialog } from '../../../ui/components/dialog';
import { Notice } from '../../../ui/components/feedback';
import { useLeaveGuard } from '../../../ui/components/leaveguard';
import { common } from '../../../ui/text/common';

/** A value to be pasted elsewhere, such as a token or a URL, with a copy button. */
export function CopyValue({ value }: { value: string }): VNode {
  const [copied, setCopied] = useState(false);
  const copy = (): void => void navigator.clipboard.writeText(value).then(() => setCopied(true), () => setCopied(false));
  return <div class="copy"><code>{value}</code><Button small action="copy" onClick={copy}>{common(copied ? 'copied' : 'copy')}</Button></div>;
}

/** Says that a secret is shown only once, and asks before the user leaves the page. */
export function SecretNotice(): VNode {
  useLeaveGuard(common('secretLoss'));
  return <Notice tone="warning">{common('secretOnce')}</Notice>;
}

/** Shows a secret that the server returns only once. `delivery` offers another way to pass it on. */
export function showSecret(title: string, secret: string, explanation?: ComponentChildren, delivery?: ComponentChildren): void {
  openDialog(<Dialog lightDismiss={false} title={title}>{explanation && <div>{explanation}</div>}<CopyValue value={secret} /><SecretNotice />{delivery}</Dialog>);
}
