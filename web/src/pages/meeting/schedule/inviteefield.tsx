// Chooses invitees from the organization's directory. It does not need messaging, which may be turned off.

import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import type { DirectoryEntry } from '../../../lib/account/identity';
import { Button } from '../../../ui/components/button';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { TextField } from '../../../ui/components/fields';
import type { Binding } from '../../../ui/components/form';
import { useDebounced, useQuery } from '../../../ui/components/query';
import { useTypedPeople } from '../../../ui/components/typedpeople';
import { t } from '../../../ui/text/schedule';
import { isComposing } from '../../messages/keyboard';

const maxInvitees = 100;
const maxMatches = 5;

export function InviteeField({ account, value, onChange }: Binding<readonly DirectoryEntry[]> & { account: Account }): VNode {
  const input = useRef<HTMLInputElement>(null);
  const [text, setText] = useState('');
  const search = useDebounced(text.trim(), 150);
  const { data, error } = useQuery(async () => (search ? account.do.findPeople(search) : []), [search]);
  const isInvitable = ({ id, bot, domain }: DirectoryEntry): boolean => !bot && !domain && id !== account.state.user?.id && !value.some((other) => other.id === id);
  const matches = search && search === text.trim() ? data?.filter(isInvitable).slice(0, maxMatches) : undefined;
  const isFull = value.length >= maxInvitees;
  const setInvitees = (invitees: readonly DirectoryEntry[]): void => {
    onChange(invitees);
    setText('');
    input.current?.focus();
  };
  const problem = useTypedPeople({
    input, text, find: async (address) => (await account.do.findPeople(address)).filter(({ bot, domain }) => !bot && !domain),
    onResolve: (people) => setInvitees([...value, ...people.filter(isInvitable)]),
  });
  const handleKey = (e: KeyboardEvent): void => {
    if (e.key !== 'Enter' || isComposing(e) || !text) return;
    e.preventDefault(); // an unfinished search does not submit the form
    if (matches?.[0]) setInvitees([...value, matches[0]]);
  };
  return (
    <div class="invitees">
      <TextField ref={input} id="plan-invitees" label={t('invitees.label')} placeholder={t(isFull ? 'invitees.full' : 'invitees.placeholder', { count: maxInvitees })}
        readOnly={isFull} maxLength={100} value={text} onChange={setText} onKeyDown={handleKey} />
      <div class="invitee-matches" aria-live="polite">
        {matches?.length === 0 && !problem && <p class="help">{t('invitees.none')}</p>}
        {matches?.map((person) => (
          <Button key={person.id} small action="add-invitee" onClick={() => setInvitees([...value, person])}>{person.name} <span class="help">{person.email}</span></Button>
        ))}
      </div>
      {problem ? <Notice tone="danger" title={problem} /> : <ErrorNotice error={error} />}
      {value.length > 0 && (
        <div class="row">
          {value.map(({ id, name }) => (
            <Button key={id} small icon="close" action="remove-invitee" aria-label={t('invitees.remove', { name })}
              onClick={() => setInvitees(value.filter((other) => other.id !== id))}>{name}</Button>
          ))}
        </div>
      )}
    </div>
  );
}
