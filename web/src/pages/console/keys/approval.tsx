// The approval of a service: the consent to its type together with the accounts of its keys.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { NameCell } from '../accounts/parts';
import { account, principal } from '../session';
import { Badge, Button, Card, Details, Loaded, Notice, confirmAction, openDialog, showToast } from '../ui';
import { runCommand } from './commands';
import type { Candidate, KmsState } from './commands';
import { OfficerDialog, QuorumNotice, canChangeKeys, hasOfficers, keyAccess, useKmsState } from './officer';

const t = consoleText('keys/consent');
const keys = consoleText('keys/keys');

/** What the consent allows, where that is not to fetch every key. */
const consentMessages: Partial<Record<string, 'recorderMessage' | 'connectorMessage'>> = { recorder: 'recorderMessage', telephone: 'connectorMessage', streaming: 'connectorMessage', captions: 'connectorMessage' };

const typeOfService = { search: 'index', dlp: 'dlp', recorder: 'recorder', sip: 'telephone', streaming: 'streaming', captions: 'captions' } as const;

/** Short, because a service publishes its key a few seconds after it is turned on. */
const approvalPollMs = 2000;

interface Approval {
  readonly consented: boolean;
  /** The published keys without an approved account. */
  readonly unapproved: readonly Candidate[];
  /** The officer whose request awaits a second one. */
  readonly requester: string | undefined;
  /** Mail needs no key of its own: the inbound service receives it. */
  readonly hasKey: boolean;
}

interface Props { state: KmsState; type: string }

function readApproval({ state, type }: Props): Approval {
  const accounts = (state.services ?? []).filter((service) => service.type === type);
  const unapproved = (state.candidates ?? []).filter((candidate) => candidate.type === type && !accounts.some(({ key, agreed }) => key === candidate.key && agreed));
  const requested = accounts.find(({ key }) => unapproved.some((candidate) => candidate.key === key));
  return {
    consented: state.consents?.includes(type) ?? false, unapproved,
    requester: state.asked?.[type] ?? requested?.officer, hasKey: type === 'mail' || accounts.length + unapproved.length > 0,
  };
}

function giveApproval(type: string, candidates: readonly Candidate[], label: string): void {
  const submit = async (credential: string): Promise<void> => {
    const { allowed } = await (candidates.length > 0
      ? runCommand(account, 'enable-service', { type, keys: candidates.map(({ key }) => key) }, credential)
      : runCommand(account, 'give-consent', { type }, credential));
    showToast(t(allowed ? 'given' : 'requested'));
  };
  openDialog(
    <OfficerDialog title={t('giveTitle', { type: t.value('type', type) })} submitLabel={label} onSubmit={submit}>
      <Notice tone="warning">{t.has(`give.${type}`) ? t.value('give', type) : t(consentMessages[type] ?? 'giveMessage')}</Notice>
      {candidates.length > 0 && <><p>{t('candidates')}</p><Details items={candidates.map(({ name, key }) => [name, <code key={name}>{key}</code>])} /></>}
    </OfficerDialog>,
  );
}

function withdrawConsent(type: string): void {
  confirmAction({
    title: t('withdrawTitle', { type: t.value('type', type) }), message: t(consentMessages[type] ? 'withdrawConnectorMessage' : 'withdrawMessage'),
    label: t('withdraw'), done: t('withdrawn'), run: () => runCommand(account, 'withdraw-consent', { type }),
  });
}

export function ApprovalStatus(props: Props): VNode {
  const { consented, unapproved, requester } = readApproval(props);
  if (requester) return <NameCell name={<Badge tone="warning">{keys('pending')}</Badge>} detail={t('requestedBy', { officer: requester })} />;
  if (!consented) return <Badge tone="neutral">{t('notConsented')}</Badge>;
  return <NameCell name={<Badge tone={unapproved.length > 0 ? 'warning' : 'good'}>{t('consented')}</Badge>} detail={unapproved.length > 0 && t('unapprovedKey')} />;
}

export function ApprovalActions({ state, type }: Props): VNode {
  const { consented, unapproved, requester } = readApproval({ state, type });
  const label = requester || state.singleAdministrator ? keys('approve') : t('request');
  return (
    <>
      {(!consented || unapproved.length > 0) && hasOfficers(state) && (
        <Button small variant={requester ? 'primary' : undefined} action="give-consent" onClick={() => giveApproval(type, unapproved, label)}>{label}</Button>
      )}
      {(consented || state.asked?.[type]) && canChangeKeys() && (
        <Button small variant="danger" action="withdraw-consent" onClick={() => withdrawConsent(type)}>{t('withdraw')}</Button>
      )}
    </>
  );
}

export function ApprovalRow(props: Props): VNode {
  if (!readApproval(props).hasKey) return <p class="muted">{t(consentMessages[props.type] ? 'noConnectorKey' : 'noContentKey')}</p>;
  return <div class="row"><ApprovalStatus {...props} /><ApprovalActions {...props} /></div>;
}

function ApprovalControls({ type }: { type: string }): VNode {
  const query = useKmsState(approvalPollMs);
  return (
    <Loaded query={query}>{(state) => (
      <div class="stack" data-approval={type}>
        <ApprovalRow state={state} type={type} />
        <QuorumNotice state={state} />
      </div>
    )}</Loaded>
  );
}

/** The card with which the page of a feature shows and changes its approval. */
export function ServiceApproval({ service }: { service: keyof typeof typeOfService }): VNode | null {
  const [type, user] = [typeOfService[service], principal.get()];
  if (!user?.features.includes('kms')) return null;
  return (
    <Card title={t('approvalTitle', { type: t.value('type', type) })} description={t.value('purpose', type)}>
      {keyAccess(user) === 'none' ? <p class="muted">{t('needsAccount')}</p> : <ApprovalControls type={type} />}
    </Card>
  );
}
