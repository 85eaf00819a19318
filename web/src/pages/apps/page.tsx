// The catalog, and the user's own apps, grants and webhooks (docs/develop/bots.md).

import './apps.css';
import type { VNode } from 'preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { Button } from '../../ui/components/button';
import { RadioGroup } from '../../ui/components/fields';
import { a } from '../../ui/text/apps';
import { useMessaging } from '../messages/context';
import { createActor } from './actor';
import type { BotSession } from './botsession';
import { Catalog } from './catalog';
import { Grants } from './grants';
import { OwnedApps } from './owned';
import { PageProvider } from './parts';
import { Webhooks } from './webhooks';

const sections = ['catalog', 'owned', 'grants', 'webhooks'] as const;

export function AppsPage(): VNode {
  const { app: shell, client } = useMessaging();
  const user = useMemo(() => createActor(client, shell.account.do), [client, shell]);
  const [section, setSection] = useState<(typeof sections)[number]>('catalog');
  const [session, setSession] = useState<BotSession | null>(null);
  useLayoutEffect(() => () => session?.close(), [session]);
  const switchActor = (next: BotSession | null): void => {
    setSession(next);
    setSection(next ? 'catalog' : 'owned');
  };
  const options = sections.filter((name) => !session || name !== 'owned').map((name) => [name, a(name)] as const);
  return (
    <PageProvider page={{ shell, client, actor: session ?? user }}>
      {session && (
        <div class="apps-actor row" role="status">
          <p>{a('actAs.active', { app: session.bot.name })}</p>
          <Button small action="stop-acting" onClick={() => switchActor(null)}>{a('actAs.stop')}</Button>
        </div>
      )}
      <div class="apps-tabs"><RadioGroup name="apps-section" label={a('sections')} options={options} value={section} onChange={setSection} /></div>
      {section === 'catalog' && <Catalog />}
      {section === 'owned' && <OwnedApps onActAs={switchActor} />}
      {section === 'grants' && <Grants />}
      {section === 'webhooks' && <Webhooks />}
    </PageProvider>
  );
}
