// The dialog in which a member confirms who gets the keys of a damaged space.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Candidate, Review, SpaceRepair } from '../../../lib/messaging/repair';
import type { Space } from '../../../lib/messaging/space';
import { hasCode } from '../../../lib/messaging/transport';
import { domainOf } from '../../../lib/messaging/wire';
import { FormDialog } from '../../../ui/components/dialog';
import { TextField } from '../../../ui/components/fields';
import { r } from '../../../ui/text/repair';
import { useMessaging, useSelector } from '../context';
import { maxTitleLength } from '../dialogs';
import { BotTag, ExternalTag } from '../people/labels';
import { nameOf } from '../people/names';
import { AccountAvatar } from '../people/photo';
import { canManageMembers, canRename } from '../permissions';

interface RowProps {
  readonly candidate: Candidate;
  readonly showsRole: boolean;
  readonly checked: boolean;
  readonly disabled: boolean;
  onToggle(): void;
}

function CandidateRow({ candidate: { account, moderator, change }, showsRole, checked, disabled, onToggle }: RowProps): VNode {
  const { name, email, external } = useSelector((client) => ({
    name: nameOf(client, account), email: client.directory.get(account)?.email || account, external: domainOf(account) !== domainOf(client.account),
  }));
  return (
    <li>
      <label class="msg-check">
        <input type="checkbox" checked={checked} disabled={disabled} onChange={onToggle} />
        <AccountAvatar name={name} account={account} />
        <span class="msg-lines">
          <span class="msg-tagged">
            <bdi>{name}</bdi><BotTag account={account} />
            {external && <ExternalTag account={account} />}
            {moderator && showsRole && <span class="msg-tag">{r('moderator')}</span>}
          </span>
          <span class="help">{email}</span>
          {change && <span class="help msg-repair-change">{r(`change.${change}`)}</span>}
        </span>
      </label>
    </li>
  );
}

export function RepairDialog({ space, repair, review }: { space: Space; repair: SpaceRepair; review: Review }): VNode {
  const { app, client } = useMessaging();
  const { lost, moderated, candidates } = review;
  // An account that would get the existing history is never selected in advance.
  const [selected, setSelected] = useState(() => candidates.filter(({ change }) => !change).map(({ account }) => account));
  const [title, setTitle] = useState(space.info.title);
  const isGroup = !space.info.peer;
  const setsTitle = canRename(space); // a title that this device remembers may be unreadable for the others
  const canToggle = ({ account, change }: Candidate): boolean => (lost ? canManageMembers(space) && account !== client.account : Boolean(change));
  const toggleAccount = (account: string): void => setSelected((all) => (all.includes(account) ? all.filter((other) => other !== account) : [...all, account]));
  const confirmMembers = (): Promise<void> => repair.confirmMembers(review, selected, setsTitle ? title.trim() : '').catch((e: unknown) => {
    if (!hasCode(e, 'conflict')) throw e;
    app.notice(r('alreadyConfirmed'), 'warn');
  });
  return (
    <FormDialog name="confirm-members" title={r('title')} submitLabel={r('confirm', { count: selected.length })} submit={{ action: 'confirm' }} onSubmit={confirmMembers}>
      <p>{r(lost ? 'text.lost' : 'text.outdated')}</p>
      <ul class="msg-repair-list" aria-label={r('members')}>
        {candidates.map((candidate) => (
          <CandidateRow key={candidate.account} candidate={candidate} showsRole={isGroup} checked={selected.includes(candidate.account)}
            disabled={!canToggle(candidate)} onToggle={() => toggleAccount(candidate.account)} />
        ))}
      </ul>
      {lost && isGroup && <p class="help">{r(moderated ? 'moderated' : 'unmoderated')}</p>}
      {setsTitle && <TextField id="msg-repair-title" name="title" label={r('spaceTitle')} maxLength={maxTitleLength} value={title} onChange={setTitle} />}
      <p class="help">{r('caution')}</p>
    </FormDialog>
  );
}
