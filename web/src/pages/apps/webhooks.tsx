// The account's outgoing webhooks, with their delivery state.

import type { VNode } from 'preact';
import { requireExport } from '../../lib/account/restriction';
import { Failure } from '../../lib/api';
import type { Messaging } from '../../lib/schema';
import { Button } from '../../ui/components/button';
import { FormDialog } from '../../ui/components/dialog';
import { Notice } from '../../ui/components/feedback';
import { CheckboxGroup } from '../../ui/components/extrafields';
import { SelectField, TextField } from '../../ui/components/fields';
import { useForm } from '../../ui/components/form';
import { useQuery } from '../../ui/components/query';
import { a } from '../../ui/text/apps';
import { m } from '../../ui/text/messaging';
import { Card, CardList, CopyField, SecretDialog, Tag, usePage } from './parts';

type Webhook = Messaging['Webhook'];

const allEvents: readonly string[] = ['message.created', 'message.edited', 'message.deleted', 'member.joined', 'member.left'];
const pollMs = 5000;

function useSpaceTitles(): (readonly [id: string, title: string])[] {
  const { actor } = usePage();
  const { data = [] } = useQuery(() => actor.listSpaces());
  return data.map(({ id, name }) => [id, name || m('untitled')]);
}

export function Webhooks(): VNode {
  const { actor, showDialog } = usePage();
  const query = useQuery(async () => (await actor.callMessaging('GET', '/webhooks') as Messaging['Webhooks']).webhooks, [], pollMs);
  const titles = new Map<string, string>([['', a('webhook.allSpaces')], ...useSpaceTitles()]);
  return (
    <>
      <p class="help">{a('webhooks.help')}</p>
      <div><Button small icon="plus" action="create-webhook" onClick={() => showDialog(<WebhookDialog />)}>{a('webhook.create')}</Button></div>
      <CardList query={query} empty={a('webhooks.empty')}>
        {(webhook) => <WebhookCard key={webhook.id} webhook={webhook} spaceTitle={titles.get(webhook.space ?? '') ?? webhook.space ?? ''} />}
      </CardList>
      <Notice title={a('incoming')}>{a('incoming.text', { details: m('details') })}</Notice>
    </>
  );
}

function explainFailure({ disabled, lastStatus: status, badCertificate }: Webhook): string {
  if (disabled) return a('failure.gone');
  if (status) return a(status >= 300 && status < 400 ? 'failure.redirect' : 'failure.status', { status });
  if (badCertificate) return a('failure.certificate');
  return a('failure.connection');
}

function WebhookCard({ webhook, spaceTitle }: { webhook: Webhook; spaceTitle: string }): VNode {
  const { id, url, events, queued, disabled, lastError } = webhook;
  const { actor, confirm } = usePage();
  const state = disabled ? 'disabled' : lastError ? 'failing' : 'active';
  const confirmDeletion = (): void => confirm({
    title: a('webhook.delete.title'), message: a('webhook.delete.text'), label: a('delete'),
    run: () => actor.callMessaging('DELETE', `/webhooks/${id}`),
  });
  return (
    <Card name={url.split(/[/?#]/)[2] ?? url} note={<code>{url}</code>} tags={<Tag warning={state !== 'active'}>{a(`webhook.${state}`)}</Tag>}
      actions={<Button small action="delete" onClick={confirmDeletion}>{a('delete')}</Button>}>
      <dl>
        <dt>{a('space')}</dt><dd>{spaceTitle}</dd>
        <dt>{a('webhook.events')}</dt><dd>{(events ?? allEvents).map((event) => a.value('event', event)).join(' · ')}</dd>
        <dt>{a('webhook.queued')}</dt><dd>{queued}</dd>
      </dl>
      {state !== 'active' && (
        <Notice tone="warning" title={explainFailure(webhook)}>{!disabled && <span>{a('failure.retry')}</span>}<code lang="en">{lastError}</code></Notice>
      )}
    </Card>
  );
}

function WebhookDialog(): VNode {
  const { actor, showDialog } = usePage();
  const titles = useSpaceTitles();
  const form = useForm({ url: '', space: '', events: allEvents });
  const createWebhook = async (): Promise<void> => {
    const { url, space, events } = form.values;
    if (events.length === 0) throw new Failure('no_event');
    requireExport();
    const { secret = '' } = await actor.callMessaging('POST', '/webhooks', { url: url.trim(), space, events }) as Webhook;
    showDialog(
      <SecretDialog title={a('webhook.created')} help={a('webhook.secret.help')}><CopyField name="secret" label={a('webhook.secret')} value={secret} /></SecretDialog>,
    );
  };
  return (
    <FormDialog name="webhook" title={a('webhook.create')} submitLabel={a('create')} validate onSubmit={createWebhook}>
      <TextField type="url" label={a('webhook.url')} help={a('webhook.url.help')} required maxLength={2048} {...form.bind('url')} />
      <SelectField label={a('space')} options={[['', a('webhook.allSpaces')], ...titles]} {...form.bind('space')} />
      <CheckboxGroup label={a('webhook.events')} options={allEvents.map((event) => [event, a.value('event', event)])} {...form.bind('events')} />
    </FormDialog>
  );
}
