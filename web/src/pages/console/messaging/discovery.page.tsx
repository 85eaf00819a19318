import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { consoleText } from '../../../ui/text/console';
import { accountChoices } from '../accounts/names';
import { Picker } from '../accounts/picker';
import { Card, CopyValue, Form, Loaded, Notice, PageHeader, TextField, common, definePage, openDialog, pageLink, splitList, useForm, useQuery } from '../ui';
import type { PageProps } from '../ui';
import { complianceAccess } from './access';
import { labelPattern } from './discovery';
import type { DiscoveryQuery } from './discovery';
import { connectDiscovery } from './discoveryclient';
import type { DiscoveryClient } from './discoveryclient';
import { ExportDialog, Results } from './discoveryresults';

const t = consoleText('messaging/discovery');

/** Returns the start of a day in the browser's time zone, `offsetDays` after a date input's value. */
function toInstant(date: string, offsetDays = 0): string | undefined {
  if (!date) return undefined;
  const start = new Date(`${date}T00:00`);
  if (Number.isNaN(start.getTime())) return date; // a year of more than four digits, which the service refuses
  start.setDate(start.getDate() + offsetDays);
  return start.toISOString();
}

const unlessEmpty = (list: readonly string[]): string[] | undefined => (list.length > 0 ? [...list] : undefined);

function Search({ client, space }: { client: DiscoveryClient; space: string }): VNode {
  const form = useForm({ matter: '', text: '', senders: [] as readonly string[], members: [] as readonly string[], spaces: space, from: '', until: '' });
  const [search, setSearch] = useState<{ number: number; query: DiscoveryQuery }>();
  const card = useRef<HTMLDivElement>(null);
  const { matter, text, senders, members, spaces, from, until } = form.values;
  const query = {
    matter: matter || undefined, text: text.trim() || undefined, senders: unlessEmpty(senders), members: unlessEmpty(members),
    spaces: unlessEmpty(splitList(spaces.toLowerCase())), from: toInstant(from), until: toInstant(until, 1),
  };
  const isOutdated = JSON.stringify(query) !== JSON.stringify(search?.query);
  const submit = (): void => setSearch({ number: (search?.number ?? 0) + 1, query });
  const exportAll = (): void => {
    if (!card.current?.querySelector('form')?.reportValidity()) return;
    if (isOutdated) submit();
    openDialog(<ExportDialog client={client} query={query} />);
  };
  return (
    <>
      <div ref={card} class="full-width">
        <Card>
          <Form onSubmit={submit} submitLabel={common('search')}>
            <div class="fields three">
              <TextField label={t('words')} help={t('wordsHelp')} maxLength={340} {...form.bind('text')} />
              <Picker label={t('senders')} source={accountChoices} {...form.bind('senders')} />
              <Picker label={t('members')} help={t('membersHelp')} source={accountChoices} {...form.bind('members')} />
            </div>
            <div class="fields">
              <TextField label={t('from')} type="date" {...form.bind('from')} />
              <TextField label={t('until')} type="date" {...form.bind('until')} />
              <TextField label={t('spaces')} {...form.bind('spaces')} />
              <TextField label={t('matter')} pattern={labelPattern} placeholder="case-2041" {...form.bind('matter')} />
            </div>
          </Form>
        </Card>
      </div>
      {search && <Results key={search.number} client={client} query={search.query} isOutdated={isOutdated} onExport={exportAll} />}
    </>
  );
}

function Discovery({ parameters: [space = ''] }: PageProps): VNode {
  const query = useQuery(async () => {
    const client = await connectDiscovery();
    return { client, available: await client.discovery.isAvailable() };
  }, [], 10_000);
  return (
    <>
      <PageHeader title={t('title')} description={t('description')} />
      <Loaded query={query}>{({ client, available }) => (available ? <Search client={client} space={space} /> : (
        <Notice tone="warning" title={t('unavailable')}>
          <p>{t('unavailableHint')} <a href={pageLink('consent')}>{t('showConsent')}</a></p>
          <CopyValue value="sotto content enable ediscovery -officer-file FILE" />
        </Notice>
      ))}</Loaded>
    </>
  );
}

export default definePage({ id: 'ediscovery', section: 'compliance', order: 50, feature: 'content', title: () => t('title'), access: complianceAccess, component: Discovery });
