import type { ButtonHTMLAttributes, TargetedMouseEvent, VNode } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { joinClasses } from '../classes';
import { useCanWrite } from './access';
import { ErrorDescriber } from './feedback';
import { Icon } from './icon';
import type { IconName } from './icon';
import { reloadQueries } from './query';
import { showToast } from './toast';

interface CommonProps extends ButtonHTMLAttributes {
  readonly class?: string;
  /** A language-independent name for tests, rendered as data-action. */
  readonly action?: string;
}

export interface ButtonProps extends CommonProps {
  /** If it returns a promise, the button is busy until that settles. Queries then reload, or the error is shown as a toast. */
  readonly onClick?: (event: TargetedMouseEvent<HTMLButtonElement>) => unknown;
  readonly variant?: 'primary' | 'danger' | 'link';
  readonly small?: boolean;
  readonly large?: boolean;
  readonly wide?: boolean;
  readonly icon?: IconName;
  /** A busy button keeps the focus but does not call `onClick`. */
  readonly busy?: boolean;
  /** The button changes something, and is hidden on a read-only page. */
  readonly write?: boolean;
}

export function Button({ onClick, variant, small, large, wide, icon, busy, write, action, children, ...native }: ButtonProps): VNode | null {
  const [pending, setPending] = useState(false);
  const describeError = useContext(ErrorDescriber);
  if (!useCanWrite() && write) return null;
  const handleClick: ButtonProps['onClick'] = (event) => {
    const result = busy || pending ? undefined : onClick?.(event);
    if (!(result instanceof Promise)) return;
    setPending(true);
    result.then(reloadQueries, (error: unknown) => {
      const { summary, detail } = describeError(error);
      showToast(`${summary}\n${detail}`.trim(), 'danger');
    }).finally(() => setPending(false));
  };
  const classes = joinClasses('button', variant, small && 'small', large && 'large', wide && 'wide', native.class);
  return (
    <button type="button" data-action={action} aria-busy={busy || pending || undefined} {...native} class={classes} onClick={handleClick}>
      {icon ? <><Icon name={icon} /><span>{children}</span></> : children}
    </button>
  );
}

export interface IconButtonProps extends CommonProps {
  readonly icon: IconName;
  /** The accessible name and the tooltip. */
  readonly label: string;
}

export function IconButton({ icon, label, action, class: className = 'plain', children, ...native }: IconButtonProps): VNode {
  return <button type="button" class={className} aria-label={label} title={label} data-action={action} {...native}><Icon name={icon} />{children}</button>;
}
