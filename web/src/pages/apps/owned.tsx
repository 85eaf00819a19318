// The apps that the user owns.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import { requireExport } from '../../lib/account/restriction';
import { Button, IconButton } from '../../ui/components/button';
import { FormDialog } from '../../ui/components/dialog';
import { ErrorNotice, Notice } from '../../ui/components/feedback';
import { FileField } from '../../ui/components/extrafields';
import { Menu } from '../../ui/components/menu';
import type { MenuEntry } from '../../ui/components/menu';
import { useQuery } from '../../ui/components/query';
import { a } from '../../ui/text/apps';
import { callIdentity, listApps } from './api';
import type { App } from './api';
import { generateBotKey } from './botkey';
import { openBotSession } from './botsession';
import type { BotSession } from './botsession';
import { UseButtons } from './catalog';
import { BotKeyDialog, ClientSecretDialog, EditorDialog } from './editor';
import type { OAuthClient } from './editor';
import { Card, CardList, Tag, usePage } from './parts';

interface Props { onActAs(session: BotSession): void }

export function OwnedApps({ onActAs }: Props): VNode {
  const { shell, actor, showDialog } = usePage();
  const query = useQuery(() => listApps(actor, 'owned'));
  const buttons = (['bot', 'integration', 'oauth'] as const).map((kind) => (
    <Button key={kind} small icon="plus" action={`create-${kind}`} onClick={() => showDialog(<EditorDialog kind={kind} />)}>{a(`create.${kind}`)}</Button>
  ));
  return (
    <>
      <p class="help">{a('owned.help')}</p>
      {shell.account.allows('bots') ? <div class="row">{buttons}</div> : <Notice>{a('error.feature_disabled')}</Notice>}
      <CardList query={query} empty={a('owned.empty')}>{(app) => <OwnedCard key={app.id} app={app} onActAs={onActAs} />}</CardList>
    </>
  );
}

function OwnedCard({ app, onActAs }: Props & { app: App }): VNode {
  const { id, kind, name } = app;
  const { actor, showDialog, confirm } = usePage();
  const { data: client, error } = useQuery(async () => (kind === 'oauth' ? callIdentity<OAuthClient>(actor, 'GET', `/oauth/clients/${id}`) : undefined));
  const problem = !app.allowed ? 'denied' : app.stopped && 'stopped';
  const hasKey = kind === 'bot' && !app.client;

  const replaceKey = async (): Promise<void> => {
    requireExport();
    const { pem, thumbprint } = await generateBotKey();
    await callIdentity(actor, 'PUT', `/bots/${id}`, { thumbprint });
    showDialog(<BotKeyDialog id={id} name={name} pem={pem} isReplacement />);
  };
  const replaceSecret = async (): Promise<void> => {
    requireExport();
    showDialog(<ClientSecretDialog client={await callIdentity<OAuthClient>(actor, 'POST', `/oauth/clients/${id}/secret`)} />);
  };
  const deleteApp = (): Promise<void> => callIdentity(actor, 'DELETE', `/${kind === 'bot' ? 'bots' : 'integrations'}/${id}`);
  const buildEntry = (action: 'replaceKey' | 'replaceSecret' | 'delete', run: () => Promise<void>): MenuEntry => ({
    action, label: a(action), glyph: action === 'delete' ? 'remove' : 'lock',
    run: () => confirm({ title: a(`${action}.title`, { app: name }), message: a(`${action}.text`), label: a(action), run }),
  });
  const actAs: MenuEntry = { action: 'act-as', label: a('actAs'), glyph: 'settings', run: () => showDialog(<ActAsDialog bot={app} onActAs={onActAs} />) };
  const listEntries = (): MenuEntry[] => [
    ...hasKey && !problem ? [actAs] : [],
    ...hasKey ? [buildEntry('replaceKey', replaceKey)] : [],
    ...client?.confidential ? [buildEntry('replaceSecret', replaceSecret)] : [],
    buildEntry('delete', deleteApp),
  ];
  const isLoading = kind === 'oauth' && !client;
  const actions = (
    <>
      {!problem && <UseButtons app={app} />}
      <Button small icon="edit" action="edit" disabled={isLoading} onClick={() => showDialog(<EditorDialog kind={kind} app={app} client={client} />)}>{a('edit')}</Button>
      <Menu label={a('more')} entries={listEntries}>
        {(trigger) => <IconButton {...trigger} icon="more" label={a('more')} action="app-menu" disabled={isLoading} />}
      </Menu>
    </>
  );
  return (
    <Card name={name} note={<code>{id}</code>} actions={actions} tags={<><Tag>{a(`kind.${kind}`)}</Tag>{!app.listed && <Tag>{a('unlisted')}</Tag>}</>}>
      {app.description && <p class="multiline">{app.description}</p>}
      {problem && <Notice tone="warning">{a(problem)}</Notice>}
      <ErrorNotice error={error} />
    </Card>
  );
}

function ActAsDialog({ bot, onActAs }: Props & { bot: App }): VNode {
  const { shell } = usePage();
  const [file, setFile] = useState<File | null>(null);
  const signInBot = async (): Promise<void> => {
    if (file) onActAs(await openBotSession(bot, file, shell.account.state.fingerprint));
  };
  return (
    <FormDialog name="act-as" title={bot.name} submitLabel={a('continue')} validate onSubmit={signInBot}>
      <p>{a('actAs.text')}</p>
      <FileField name="key" label={a('actAs.file')} help={a('actAs.file.help')} required value={file} onChange={setFile} />
    </FormDialog>
  );
}
