// Asks the user to approve or deny an application's request.

import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import { Button } from '../../../ui/components/button';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { Icon } from '../../../ui/components/icon';
import { useAction } from '../../../ui/components/query';
import { t } from '../../../ui/text/account';
import { describeScope, sendDecision } from './api';
import type { ConsentPrompt, ConsentRequest } from './api';

/** The heading takes the focus, so that no key press approves by accident. */
function Heading({ text }: { text: string }): VNode {
  const element = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => element.current?.focus(), [text]);
  return <h1 ref={element} tabIndex={-1}>{text}</h1>;
}

function Fact({ label, value }: { label: string; value: string | undefined }): VNode | null {
  return value ? <div><dt>{label}</dt><dd>{value}</dd></div> : null;
}

function RequestDetails({ prompt: { ownerEmail, scopes, redirectHost, userCode }, email }: { prompt: ConsentPrompt; email: string | undefined }): VNode {
  return (
    <>
      {userCode && <><p class="consent-code">{userCode}</p><p class="consent-warning"><Icon name="warning" /><span>{t('oauth.device.warning')}</span></p></>}
      <p>{t('oauth.scopes')}</p>
      <ul class="consent-scopes">{scopes.map((scope) => <li key={scope} data-scope={scope}><Icon name="check" /><span>{describeScope(scope)}</span></li>)}</ul>
      <dl class="consent-facts">
        <Fact label={t('oauth.account')} value={email} />
        <Fact label={t('oauth.owner')} value={ownerEmail || t('oauth.owner.operator')} />
        <Fact label={t('oauth.redirect')} value={redirectHost} />
      </dl>
      <p class="help">{t('oauth.revocable')}</p>
    </>
  );
}

export function Consent({ account, request, prompt }: { account: Account; request: ConsentRequest; prompt: ConsentPrompt }): VNode {
  const { name, error } = prompt;
  const isRestricted = !error && account.state.restricted;
  const [outcome, setOutcome] = useState<{ approve: boolean; redirect: string | undefined }>();
  const action = useAction();
  const submitDecision = (approve: boolean): void => void action.run(async () => {
    const redirect = await sendDecision(account, request, approve);
    if (redirect) location.replace(redirect);
    setOutcome({ approve, redirect }); // the page stays if the redirect opens a native application
  });
  if (outcome) return <><Heading text={t(outcome.approve ? 'oauth.approved' : 'oauth.denied', { name })} /><p>{t(outcome.redirect ? 'oauth.close' : 'oauth.device.return')}</p></>;
  return (
    <>
      <Heading text={error || isRestricted ? t('oauth.title') : t('oauth.ask', { name })} />
      {error ? <Notice tone="danger" title={t('oauth.invalid', { name })}><span>{error}</span></Notice>
        : isRestricted ? <Notice tone="danger" title={t('oauth.restricted', { name })}><span>{t('hint.device_restricted')}</span></Notice>
          : <RequestDetails prompt={prompt} email={account.state.user?.email} />}
      <ErrorNotice error={action.error} />
      <div class="row end">
        <Button action="deny" busy={action.busy} onClick={() => submitDecision(false)}>{t(error ? 'oauth.return' : 'oauth.deny')}</Button>
        {!error && !isRestricted && <Button variant="primary" action="approve" busy={action.busy} onClick={() => submitDecision(true)}>{t('oauth.approve')}</Button>}
      </div>
    </>
  );
}
