// The section that lists and revokes the user's grants.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { isTransient } from '../../../lib/messaging/transport';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useQuery } from '../../../ui/components/query';
import { language } from '../../../ui/i18n';
import { grantText } from '../../../ui/text/grants';
import type { HostProps } from '../host';
import { listGrants, listOwnSources } from './grantsapi';
import type { OwnGrant } from './grantsapi';
import { ConfirmedButton, Section, useRowActions } from './parts';

const pageSize = 8;

function describeEnd({ ended, expiresAt }: OwnGrant): string {
  if (ended) return grantText.value('ended', ended);
  return expiresAt ? grantText('expires') + new Date(expiresAt).toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' }) : grantText('noExpiry');
}

function GrantRow({ grant, onRevoke }: { grant: OwnGrant; onRevoke: () => Promise<void> }): VNode {
  const kind = grantText.value('kind', grant.kind);
  const detail = [grant.subject, grant.scope].filter(Boolean).join(' · ');
  const label = grantText('revoke');
  return (
    <li data-grant={grant.kind}>
      <div><span class="device-name">{kind}</span><span>{detail}</span><span class="help">{describeEnd(grant)}</span></div>
      <ConfirmedButton action="revoke-grant" label={label} accessibleName={`${label}: ${kind} ${detail}`} question={grantText('revokeMessage')} confirmLabel={label} onConfirm={onRevoke} />
    </li>
  );
}

export function GrantsSection({ app }: HostProps<'account' | 'notice'>): VNode | null {
  const { data } = useQuery(() => listGrants(app.account));
  const { data: sources, error } = useQuery(() => listOwnSources(app.account)); // apart, because there may be no KMS
  const failure = data?.failure ?? (error && isTransient(error) ? error : undefined);
  const grants = [...sources ?? [], ...data?.grants ?? []];
  const [limit, setLimit] = useState(pageSize);
  const actions = useRowActions();
  const list = useRef<HTMLUListElement>(null);
  const hasRevoked = useRef(false);
  useLayoutEffect(() => {
    if (hasRevoked.current) list.current?.querySelector('button')?.focus(); // the focused row is gone
    hasRevoked.current = false;
  }, [grants.length]);
  if (!data || (grants.length === 0 && !failure)) return null;

  const revokeGrant = (grant: OwnGrant): Promise<void> => actions.run(async () => {
    await grant.revoke();
    hasRevoked.current = true;
    app.notice(grantText('revoked'));
  });
  return (
    <Section title={grantText('title')} help={grantText('help')}>
      <ul ref={list} class="applications grants">
        {grants.slice(0, limit).map((grant) => <GrantRow key={`${grant.kind} ${grant.id}`} grant={grant} onRevoke={() => revokeGrant(grant)} />)}
      </ul>
      {grants.length > limit && <div><Button small action="more-grants" onClick={() => setLimit(limit + 4 * pageSize)}>{grantText('more')}</Button></div>}
      <ErrorNotice error={actions.error ?? failure} />
    </Section>
  );
}
