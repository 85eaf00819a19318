// The apps that the organization allows, and the actions that start using one.

import type { VNode } from 'preact';
import { matchesQuery } from '../../lib/namesearch';
import { useState } from 'preact/hooks';
import { Button } from '../../ui/components/button';
import { FormDialog } from '../../ui/components/dialog';
import { Notice } from '../../ui/components/feedback';
import { SelectField } from '../../ui/components/fields';
import { Icon } from '../../ui/components/icon';
import { useQuery } from '../../ui/components/query';
import { a } from '../../ui/text/apps';
import { m } from '../../ui/text/messaging';
import { titleOf } from '../messages/people/names';
import { canManageMembers } from '../messages/permissions';
import { pathOfSpace } from '../messages/route';
import { listApps } from './api';
import type { App } from './api';
import { ApprovalDialog } from './grants';
import { AccessList, Card, CardList, Tag, usePage } from './parts';

const formatAccount = ({ id, domain }: App): string => `${id}@${domain}`;

export function Catalog(): VNode {
  const { actor } = usePage();
  const [filter, setFilter] = useState('');
  const { data, error } = useQuery(() => listApps(actor, 'catalog'));
  const matching = data?.filter(({ id, kind, name, description, ownerName }) =>
    (!actor.bot || kind === 'integration') && [id, name, description, ownerName].some((text) => matchesQuery(text, filter.trim())));
  return (
    <>
      <p class="help">{a('catalog.help')}</p>
      <div class="search">
        <Icon name="search" />
        <input class="input" type="search" autocomplete="off" maxLength={100} aria-label={a('catalog.filter')} placeholder={a('catalog.filter')}
          value={filter} onInput={(e) => setFilter(e.currentTarget.value)} />
      </div>
      <CardList query={{ data: matching, error }} empty={a(filter ? 'catalog.noMatch' : 'catalog.empty')}>
        {(app) => (
          <Card key={app.id} name={app.name} tags={<Tag>{a(`kind.${app.kind}`)}</Tag>}
            note={app.ownerEmail ? a('owner', { owner: app.ownerName, email: app.ownerEmail }) : a('owner.none')}
            actions={app.kind === 'oauth' ? <p class="help">{a('catalog.oauth')}</p> : <UseButtons app={app} />}>
            {app.description && <p class="multiline">{app.description}</p>}
            <AccessList kind={app.kind} scopes={app.scopes} />
          </Card>
        )}
      </CardList>
    </>
  );
}

export function UseButtons({ app }: { app: App }): VNode | null {
  const { shell, client, showDialog } = usePage();
  const visitDirect = async (): Promise<void> => shell.visit(pathOfSpace((await client.openDirect(formatAccount(app))).id));
  if (app.kind === 'bot') {
    return (
      <>
        <Button small icon="plus" action="add-to-space" onClick={() => showDialog(<AddBotDialog bot={app} />)}>{a('addToSpace')}</Button>
        <Button small icon="chat" action="message-bot" onClick={visitDirect}>{a('message')}</Button>
      </>
    );
  }
  if (app.kind === 'oauth' || !shell.account.allows('bots')) return null;
  return <Button small icon="check" action="approve" onClick={() => showDialog(<ApprovalDialog integration={app} />)}>{a('approve')}</Button>;
}

function AddBotDialog({ bot }: { bot: App }): VNode {
  const { shell, client } = usePage();
  const [spaces] = useState(() => client.spaces.filter((space) => canManageMembers(space) && !space.info.archived));
  const [id, setId] = useState(spaces[0]?.id ?? '');
  const addBot = async (): Promise<void> => {
    await (await client.fetchSpace(id)).members.add(formatAccount(bot));
    shell.visit(pathOfSpace(id));
  };
  return (
    <FormDialog name="add-bot" title={a('addToSpace.title', { app: bot.name })} submitLabel={m('add')} submit={{ disabled: !id }} onSubmit={addBot}>
      {id
        ? <SelectField name="space" label={a('space')} options={spaces.map((space) => [space.id, titleOf(client, space)])} value={id} onChange={setId} />
        : <Notice>{a('addToSpace.none')}</Notice>}
      <AccessList kind="bot" />
    </FormDialog>
  );
}
