// The first step of a sign-in, in the client and the console: a password, single sign-on or a passkey.

import './signin.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Account } from '../../../lib/account/account';
import type { SignInProgress } from '../../../lib/account/pending';
import { SignIn } from '../../../lib/account/signin';
import { SingleSignOn, hasProviderResponse } from '../../../lib/account/sso';
import type { SignInProvider } from '../../../lib/account/sso';
import { supportsPasskeys } from '../../../lib/account/webauthn';
import { Button } from '../../../ui/components/button';
import { ErrorNotice } from '../../../ui/components/feedback';
import { useForm } from '../../../ui/components/form';
import { useAction, useDebounced } from '../../../ui/components/query';
import { isComposing } from '../../../ui/keyboard';
import { t } from '../../../ui/text/account';
import { TextButton } from '../factors/parts';
import { EmailField, PageForm, RequiredField } from '../form';

const lookupDelayMs = 300;

export interface SignInFormProps {
  readonly account: Account;
  readonly initialEmail?: string;
  /** Called with an address that was accepted, or is about to go to its provider. */
  readonly onEmailUsed?: (email: string) => void;
  /** Reports a second step. The account's state reports a completed sign-in. */
  readonly onProgress: (progress: SignInProgress) => void;
}

interface Methods {
  readonly provider: SignInProvider | null;
  readonly showsPassword: boolean;
  /** The control that gets the focus once it is rendered. */
  readonly focus?: { readonly current: HTMLElement | null };
}

/** Finds the sign-in methods of the typed address. A required provider hides the password field, unless that is in use. */
function useMethods(sso: SingleSignOn, email: string) {
  const emailInput = useRef<HTMLInputElement>(null);
  const passwordInput = useRef<HTMLInputElement>(null);
  const providerButton = useRef<HTMLButtonElement>(null);
  const isFirstLookup = useRef(true);
  const [methods, setMethods] = useState<Methods>({ provider: null, showsPassword: true });

  const findProvider = async (): Promise<SignInProvider | null> => {
    const isRemembered = isFirstLookup.current;
    isFirstLookup.current = false;
    const provider = emailInput.current?.validity.valid ? await sso.findProvider(email).catch(() => null) : null; // submitting a password reports an outage
    if (emailInput.current?.value !== email) return provider;
    const hasPassword = Boolean(passwordInput.current?.value);
    const isFocused = document.activeElement === passwordInput.current;
    // With a remembered address, it was the page that focused the password field.
    if (provider && isRemembered && isFocused && !hasPassword) setMethods({ provider, showsPassword: !provider.required, focus: providerButton });
    else setMethods({ provider, showsPassword: !provider?.required || hasPassword || isFocused });
    return provider;
  };
  const showPassword = (): void => setMethods({ ...methods, showsPassword: true, focus: passwordInput });

  useLayoutEffect(() => void findProvider(), [useDebounced(email, lookupDelayMs)]);
  useLayoutEffect(() => methods.focus?.current?.focus(), [methods]);
  return { ...methods, findProvider, showPassword, emailInput, passwordInput, providerButton };
}

function PasskeySignIn({ account }: { account: Account }): VNode {
  const action = useAction();
  return (
    <div class="stack factor-passwordless">
      <Button large action="passkey-sign-in" busy={action.busy} onClick={() => void action.run(() => new SignIn(account).withPasskey())}>{t('factor.passkey.signIn')}</Button>
      <ErrorNotice error={action.error} />
    </div>
  );
}

export function SignInForm({ account, initialEmail = '', onEmailUsed, onProgress }: SignInFormProps): VNode {
  const sso = new SingleSignOn(account);
  const form = useForm({ email: initialEmail, password: '' });
  const email = form.values.email.trim();
  const { provider, showsPassword, findProvider, showPassword, emailInput, passwordInput, providerButton } = useMethods(sso, form.values.email);
  const redirect = useAction();
  const callback = useAction();

  useLayoutEffect(() => {
    // A signed-in user's response belongs to the page that links or tests the provider.
    if (!account.state.user && hasProviderResponse()) void callback.run(async () => onProgress(await sso.resume() ?? {}));
  }, []);

  const submitPassword = async (): Promise<void> => {
    onProgress(await new SignIn(account).withPassword(email, form.values.password));
    onEmailUsed?.(email);
  };
  const visitProvider = (): void => {
    callback.clearError();
    onEmailUsed?.(email);
    void redirect.run(() => sso.signIn(email));
  };
  const handleEmailKey = (event: KeyboardEvent): void => {
    if (event.key !== 'Enter' || isComposing(event) || form.values.password !== '') return;
    event.preventDefault();
    void findProvider().then((found) => (found ? visitProvider() : emailInput.current?.form?.requestSubmit()));
  };

  return (
    <div>
      <PageForm submitLabel={t('account.signIn')} submit={{ variant: provider ? undefined : 'primary', hidden: !showsPassword }} onSubmit={submitPassword}>
        {callback.busy && <p class="enter-note" role="status"><span class="spinner" /><span>{t('sso.finishing')}</span></p>}
        <EmailField ref={emailInput} onKeyDown={handleEmailKey} {...form.bind('email')} />
        <ErrorNotice error={redirect.error ?? callback.error} />
        {provider && <Button ref={providerButton} variant="primary" large action="sso-sign-in" busy={redirect.busy} onClick={visitProvider}>{t('sso.continue', { name: provider.name })}</Button>}
        {!showsPassword && <TextButton action="use-password" onClick={showPassword}>{t('sso.administrator')}</TextButton>}
        <div hidden={!showsPassword}><RequiredField ref={passwordInput} label={t('account.password')} autocomplete="current-password" {...form.bind('password')} /></div>
      </PageForm>
      {supportsPasskeys() && <PasskeySignIn account={account} />}
    </div>
  );
}
