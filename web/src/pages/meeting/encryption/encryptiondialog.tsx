// What the lock means: the state, the security code, the key holders, the log of membership
// changes, and for hosts the room's policy.

import type { VNode } from 'preact';
import type { EncryptionStatus } from '../../../lib/e2ee/status';
import { ErrorBoundary } from '../../../ui/components/boundary';
import { Dialog } from '../../../ui/components/dialog';
import { Icon } from '../../../ui/components/icon';
import { LoadError, lazy } from '../../../ui/components/lazy';
import { t } from '../../../ui/i18n';
import type { ViewProps } from '../../viewprops';
import { IdentityServiceNote } from './identity';
import { KeyHolders, MembershipLog } from './keyholders';
import { describeAlarms, describeCauses, explainProtection, summarizeProtection } from './protection';

export const HostSettings = lazy<ViewProps>(() => import('../secondarydialogs').then((module) => module.HostSettings), LoadError);

const tones = { encrypted: '', connector: 'fair', starting: 'fair', fallback: 'fair', alarm: 'poor' } as const;

export function EncryptionDialog({ app, state }: ViewProps): VNode {
  const { encryption, people, me, role } = state;
  const { protection, glyph, title } = summarizeProtection(encryption);
  return (
    <Dialog name="encryption" title={t('e2ee.title')} onClose={() => app.dialog('')}>
      <div class={`verdict ${tones[protection]}`} role="status"><Icon name={glyph} /><span>{title}</span></div>
      <ErrorBoundary><Reasons encryption={encryption} /></ErrorBoundary>
      <p class="help">{explainProtection(encryption).join(' ')}</p>
      <div class="stack" hidden={encryption.mode !== 'encrypted' || encryption.code === ''}>
        <section>
          <h3>{t('e2ee.code')}</h3>
          <p class="security-code">{encryption.code.split(' ').map((digits) => <span>{`${digits} `}</span>)}</p>
          <p class="help">{t('e2ee.code.help')}</p>
        </section>
        <ErrorBoundary><KeyHolders encryption={encryption} people={people} me={me} /></ErrorBoundary>
        <ErrorBoundary><MembershipLog log={encryption.log} /></ErrorBoundary>
      </div>
      {encryption.mode === 'fallback' && <ErrorBoundary><IdentityServiceNote encryption={encryption} /></ErrorBoundary>}
      {role === 'host' && <ErrorBoundary><HostSettings app={app} state={state} /></ErrorBoundary>}
    </Dialog>
  );
}

function Reasons({ encryption }: { encryption: EncryptionStatus }): VNode | null {
  const reasons = [...describeAlarms(encryption), ...describeCauses(encryption)];
  return reasons.length > 0 ? <ul class="reasons">{reasons.map((reason) => <li><bdi>{reason}</bdi></li>)}</ul> : null;
}
