// The consent page of the authorization code flow, and the page of the device flow.

import './oauth.css';
import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import { Failure } from '../../../lib/api';
import { ErrorNotice } from '../../../ui/components/feedback';
import { t } from '../../../ui/text/account';
import { PageForm, RequiredField } from '../form';
import { useInitialLoad } from '../initialload';
import { fetchPrompt, restoreFragment } from './api';
import type { ConsentPrompt, ConsentRequest } from './api';
import { Consent } from './consent';

interface FlowProps { readonly account: Account; readonly fragment: string }

function CodeFlow({ account, fragment }: FlowProps): VNode {
  const request = { query: fragment };
  const { data, error } = useInitialLoad(() => (fragment ? fetchPrompt(account, request) : Promise.reject(new Failure('oauth_request'))));
  return data ? <Consent account={account} request={request} prompt={data} /> : <><h1>{t('oauth.title')}</h1><ErrorNotice error={error} /></>;
}

function DeviceFlow({ account, fragment }: FlowProps): VNode {
  const [userCode, setUserCode] = useState(new URLSearchParams(fragment).get('user_code') ?? '');
  const [found, setFound] = useState<{ request: ConsentRequest; prompt: ConsentPrompt }>();
  if (found) return <Consent account={account} {...found} />;
  const findRequest = async (): Promise<void> => setFound({ request: { userCode }, prompt: await fetchPrompt(account, { userCode }) });
  return (
    <>
      <h1>{t('oauth.device.title')}</h1>
      <PageForm submitLabel={t('oauth.device.continue')} onSubmit={findRequest}>
        <RequiredField name="user-code" label={t('oauth.device.code')} help={t('oauth.device.help')} maxLength={32} autocapitalize="characters" value={userCode} onChange={setUserCode} />
      </PageForm>
    </>
  );
}

export function AuthorizationPage({ account, flow }: { account: Account; flow: 'consent' | 'device' }): VNode {
  useState(restoreFragment); // once, before the fragment is read
  const fragment = location.hash.slice(1);
  const Flow = flow === 'consent' ? CodeFlow : DeviceFlow;
  // The key prevents one request from being approved under the prompt of another.
  return <div class="card stack consent"><Flow key={fragment} account={account} fragment={fragment} /></div>;
}
