// The hosts' settings in the encryption dialog.

import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { failureOf } from '../../../lib/api';
import { isRecorder, isTelephone, isWeaker, pinOf } from '../../../lib/e2ee/status';
import type { EncryptionStatus } from '../../../lib/e2ee/status';
import type { Guard } from '../../../lib/wire';
import { Button } from '../../../ui/components/button';
import { t } from '../../../ui/text/dialogs';
import type { App } from '../../app';
import { allowUnencrypted, isGuarding, refuseUnencrypted } from '../guard';
import { hasViewerLink } from '../viewerlink';
import type { ViewProps } from '../../viewprops';

const choices = ['off', 'preferred', 'required', 'zero-trust'] as const;
type Choice = (typeof choices)[number];

function isUnavailable(choice: Choice, { pin, mode, causes, members }: EncryptionStatus): boolean {
  const blocked = mode === 'unsupported' || causes.some((cause) => cause.kind !== 'policy');
  const excluded = members.some(isRecorder) ? ['off', 'zero-trust'] : members.some(isTelephone) ? ['zero-trust'] : [];
  return isWeaker(pinOf(choice), pin) || (blocked && pinOf(choice) !== '') || excluded.includes(choice);
}

async function applyPolicy(app: App, choice: Choice): Promise<void> {
  const fields = choice === 'zero-trust' ? { policy: 'required' as const, zeroTrust: true } : { policy: choice };
  const { sendConsent } = app.room;
  if (choice === 'off' && !await sendConsent.confirmFallback('policy')) return;
  await app.room.ask('encryption', fields).catch((error: unknown) => {
    sendConsent.cancelFallback('policy');
    app.problem(failureOf(error).problem);
  });
}

export function HostSettings(props: ViewProps): VNode {
  return <><PolicyForm {...props} />{isGuarding(props.state) && <StreamPermissions {...props} />}</>;
}

function PolicyForm({ app, state }: ViewProps): VNode {
  const current = state.encryption.pin || state.encryption.policy;
  const [selected, setSelected] = useState<Choice>(current);
  useLayoutEffect(() => setSelected(current), [current]);
  const needsRevocation = selected === 'off' && hasViewerLink(state);
  const submit = (e: Event): void => {
    e.preventDefault();
    void applyPolicy(app, selected);
  };
  return (
    <form class="field" onSubmit={submit}>
      <label for="encryption-policy">{t('e2ee.policy')}</label>
      <div class="join-row">
        <select class="input" id="encryption-policy" value={selected} onChange={(e) => setSelected(e.currentTarget.value as Choice)}>
          {choices.map((choice) => <option value={choice} disabled={isUnavailable(choice, state.encryption)}>{t(`e2ee.policy.${choice}`)}</option>)}
        </select>
        <Button type="submit" action="apply-policy" disabled={selected === current || needsRevocation}>{t('e2ee.policy.apply')}</Button>
      </div>
      <p class="help">{t(needsRevocation ? 'viewerLink.blocks.off' : `e2ee.policy.${selected}.help`)}</p>
    </form>
  );
}

/** The unencrypted streams that a guarded meeting accepts. */
function StreamPermissions({ app, state }: ViewProps): VNode {
  const toggle = (kind: keyof Guard, input: HTMLInputElement): void => {
    const change = input.checked ? allowUnencrypted : refuseUnencrypted;
    input.checked = !input.checked; // until the server confirms
    change(app.room, app.store, kind).catch((e: unknown) => app.problem(failureOf(e).problem));
  };
  return (
    <section class="stream-permissions">
      <h3>{t('guard.allow')}</h3>
      {(['publishers', 'viewers'] as const).map((kind) => (
        <label>
          <input type="checkbox" data-allow={kind} checked={!!state.guard?.[kind]} onChange={(e) => toggle(kind, e.currentTarget)} />
          <span>{t(`guard.allow.${kind}`)}</span>
        </label>
      ))}
      <p class="help">{t('guard.allow.help')}</p>
    </section>
  );
}
