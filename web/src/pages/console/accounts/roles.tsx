// The field that assigns roles.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Checkbox } from '../ui';
import type { Binding } from '../ui';
import { hasRole } from './names';

const shared = consoleText('accounts/shared');
const t = consoleText('accounts/users');

export const roles = ['member', 'moderator', 'admin', 'support', 'security', 'compliance', 'operator'] as const;

/** Mirrors the identity service: administrators do not appoint the officers who oversee them. */
export function canGrant(role: string): boolean {
  if (hasRole('operator')) return true;
  return role !== 'operator' && hasRole(role === 'security' || role === 'compliance' ? 'security' : 'admin');
}

export function RolesField({ value, onChange, disabled }: Binding<readonly string[]> & { disabled?: boolean }): VNode {
  return (
    <fieldset class="field" name="roles">
      <legend>{shared('roles')}</legend>
      {roles.filter((role) => canGrant(role) || value.includes(role)).map((role) => (
        <Checkbox key={role} name={`roles.${role}`} label={shared(`role.${role}`)} help={t(`roleHelp.${role}`)} disabled={disabled || !canGrant(role)} value={value.includes(role)}
          onChange={(checked) => onChange(checked ? [...value, role] : value.filter((other) => other !== role))} />
      ))}
    </fieldset>
  );
}
