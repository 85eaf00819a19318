// The findings of a provider test or a directory test.

import type { VNode } from 'preact';
import { consoleText } from '../../../ui/text/console';
import { Badge, Notice } from '../ui';

const t = consoleText('authentication/findings');

export interface Finding { readonly name: string; readonly status: string; readonly detail: string; readonly hint?: string }

/** The details and hints come from the identity service, in English. */
export function Findings({ ok, findings }: { ok: boolean; findings: readonly Finding[] }): VNode {
  return (
    <>
      <Notice tone={ok ? 'good' : 'danger'} title={t(ok ? 'passed' : 'failed')} />
      <ul class="findings">
        {findings.map(({ name, status, detail, hint }, index) => {
          const tone = status === 'ok' ? 'good' : status.startsWith('warn') ? 'warning' : 'danger';
          return (
            <li key={index}>
              <Badge tone={tone}>{t(`status.${tone}`)}</Badge>
              <div><strong>{t.value('check', name)}</strong><p lang="en">{detail}</p>{hint && <p class="help" lang="en">{hint}</p>}</div>
            </li>
          );
        })}
      </ul>
    </>
  );
}
