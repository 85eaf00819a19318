import type { VNode } from 'preact';
import { OwnFactors } from '../../../lib/account/factors';
import { FactorSettings } from '../../account/factors/settings';
import { consoleText } from '../../../ui/text/console';
import { InviteButton } from '../accounts/invitations';
import { isAdministrator, readClientOrigin } from '../accounts/names';
import type { Admin } from '../api/schema';
import { keyAccess } from '../keys/officer';
import { account, hasFeature, principal } from '../session';
import { findUnclaimedDomain } from '../signin/firstrun';
import { Badge, Button, Card, Details, ErrorNotice, Loaded, Notice, PageHeader, adminPermissions, api, definePage, reloadQueries, useQuery } from '../ui';
import { FeatureStep } from './featurestep';
import { translateFinding } from './findings';
import { FindingText } from './findingtext';

const t = consoleText('appliance/setup');

function StepState({ done }: { done: boolean | undefined }): VNode | null {
  return done === undefined ? null : <Badge tone={done ? 'good' : 'warning'}>{t(done ? 'done' : 'todo')}</Badge>;
}

function AdministratorStep(): VNode {
  const { data, error } = useQuery(async () => principal.get()?.kind === 'account' || await findUnclaimedDomain() === '');
  return (
    <Card title={t('administrator')} description={data !== undefined && t(data ? 'claimed' : 'unclaimed')} actions={<StepState done={data} />}>
      <ErrorNotice error={error} onRetry={reloadQueries} />
    </Card>
  );
}

function SecondFactorStep(): VNode {
  const query = useQuery(() => new OwnFactors(account).list());
  return (
    <Card title={t('secondFactor')} description={t('secondFactorText')} actions={<StepState done={query.data && query.data.factors.length > 0} />}>
      <FactorSettings account={account} />
    </Card>
  );
}

function Findings({ findings }: Admin['FindingList']): VNode {
  const open = findings.filter(({ status }) => status !== 'ok').sort((a, b) => a.status.localeCompare(b.status));
  const passed = findings.filter(({ status }) => status === 'ok');
  return (
    <>
      {open.map(({ status, check, found, remedy }) => (
        <Notice key={`${check} ${found}`} tone={status === 'fail' ? 'danger' : 'warning'} title={`${t.value('status', status)} · ${translateFinding(check)}`}>
          <p class="multiline"><FindingText text={found} /></p>
          <p class="multiline muted"><FindingText text={remedy} /></p>
        </Notice>
      ))}
      <details>
        <summary>{t('passed', { count: passed.length })}</summary>
        <div lang="en"><Details items={passed.map(({ check, found }) => [check, found])} /></div>
      </details>
      <div><Button action="check" onClick={reloadQueries}>{t('runAgain')}</Button></div>
    </>
  );
}

function DoctorStep(): VNode {
  const query = useQuery(() => api.get('/admin/v1/doctor'));
  return (
    <Card title={t('doctor')} description={t('doctorText')} actions={<StepState done={query.data?.findings.every(({ status }) => status === 'ok')} />}>
      <Loaded query={query}>{({ findings }) => <Findings findings={findings} />}</Loaded>
    </Card>
  );
}

function InvitationStep(): VNode {
  const { data, error } = useQuery(async () => {
    const [{ invitations }, { users }] = await Promise.all([api.get('/v1/invitations'), api.get('/v1/users', { query: { limit: 2 } })]);
    return invitations.length > 0 || users.length > 1;
  });
  return (
    <Card title={t('invite')} description={t('inviteText')} actions={<StepState done={data} />}>
      <ErrorNotice error={error} onRetry={reloadQueries} />
      <div><InviteButton /></div>
    </Card>
  );
}

function ApplicationStep(): VNode {
  const query = useQuery(readClientOrigin);
  const needsSignIn = principal.get()?.kind === 'account' && query.data !== undefined && query.data !== location.origin;
  return (
    <Card title={t('open')} description={needsSignIn && t('openText')}>
      <Loaded query={query}>{(origin) => <div><a class="button" data-action="open-application" href={origin} target="_blank" rel="noreferrer">{origin}</a></div>}</Loaded>
    </Card>
  );
}

function Setup(): VNode {
  const user = principal.get();
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <div class="stack steps">
        {hasFeature('accounts') && <AdministratorStep />}
        {user && keyAccess(user) !== 'none' && <FeatureStep />}
        {user?.kind === 'account' && <SecondFactorStep />}
        <DoctorStep />
        {isAdministrator() && <InvitationStep />}
        <ApplicationStep />
      </div>
    </>
  );
}

export default definePage({ id: 'setup', section: 'overview', order: 30, title: () => t('title'), component: Setup, access: adminPermissions({ read: 'status:read' }) });
