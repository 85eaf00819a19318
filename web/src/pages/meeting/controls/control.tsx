import type { ButtonHTMLAttributes, VNode } from 'preact';
import { Icon } from '../../../ui/components/icon';
import type { IconName } from '../../../ui/components/icon';
import { t } from '../../../ui/i18n';
import { formatAriaShortcut, formatShortcut } from './shortcuts';

interface ControlProps extends ButtonHTMLAttributes {
  readonly action: string;
  readonly icon: IconName;
  readonly label: string;
  readonly shortcut?: string;
  readonly variant?: 'off' | 'active' | 'leave' | false;
  readonly busy?: boolean;
  readonly badge?: string;
}

/** A button of the control bar. */
export function Control({ action, icon, label, shortcut, variant, busy, badge, ...native }: ControlProps): VNode {
  return (
    <button
      type="button" class={`control ${variant || ''}${busy ? ' busy' : ''}`} data-action={action} aria-label={label} aria-keyshortcuts={shortcut && formatAriaShortcut(shortcut)}
      title={shortcut ? t('control.withKey', { label, key: formatShortcut(shortcut) }) : label} {...native}
    >
      <span class="control-face"><Icon name={icon} /></span>
      <span class="control-name">{label}</span>{' '}
      {badge && <span class="badge">{badge}</span>}
    </button>
  );
}
