// The dialogs that create spaces, add members and confirm actions.

import type { VNode } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { Person } from '../../lib/messaging/directory';
import type { Space } from '../../lib/messaging/space';
import { Dialog, FormDialog, closeDialog, openDialog, useCloseDialog } from '../../ui/components/dialog';
import type { Confirmation } from '../../ui/components/dialog';
import { ErrorDescriber, ErrorNotice } from '../../ui/components/feedback';
import { Checkbox, TextField } from '../../ui/components/fields';
import { useForm } from '../../ui/components/form';
import { useAction } from '../../ui/components/query';
import { m } from '../../ui/text/messaging';
import { s } from '../../ui/text/spaces';
import { TranslatedError } from '../../ui/translatederror';
import { MessagingContext, useMessaging, useSelector } from './context';
import type { Messaging } from './context';
import { connectOpenSpaces } from './open/actions';
import { PeopleField, PersonField } from './people/fields';
import { describeFailure } from './refusals';
import { pathOfSpace } from './route';
import { XmppAddressForm } from './xmpp/addressform';

export const maxTitleLength = 200;

/** Renders an error again when the names in it have loaded. */
function RefusalDescriber({ children }: { children: VNode }): VNode {
  const { client } = useMessaging();
  const known = useSelector(() => client.directory.revision);
  const describe = useMemo(() => (error: unknown) => describeFailure(client, error), [client, known]);
  return <ErrorDescriber.Provider value={describe}>{children}</ErrorDescriber.Provider>;
}

/** Opens a dialog with the page's context and error texts. Back and Forward close it. */
export function showDialog(messaging: Messaging, dialog: VNode): void {
  openDialog(
    <MessagingContext.Provider value={messaging}>
      <RefusalDescriber><div class="msg-page">{dialog}</div></RefusalDescriber>
    </MessagingContext.Provider>,
    () => removeEventListener('popstate', closeDialog),
  );
  addEventListener('popstate', closeDialog);
}

export function confirmRemoval(messaging: Messaging, { title, message, label, run }: Confirmation): void {
  showDialog(messaging, <FormDialog name="confirm" title={title} submitLabel={label} submit={{ action: 'confirm' }} danger onSubmit={run}><p>{message}</p></FormDialog>);
}

export async function visitDirect({ app, client }: Messaging, account: string): Promise<void> {
  app.visit(pathOfSpace((await client.openDirect(account)).id));
}

/** Closes the dialog before it opens a space, so that the composer can take the focus. */
function useVisitSpace(): (space: Space) => void {
  const { app } = useMessaging();
  const close = useCloseDialog();
  return (space) => {
    close();
    app.visit(pathOfSpace(space.id));
  };
}

export function NewDirectDialog(): VNode {
  const { client } = useMessaging();
  const action = useAction();
  const visitSpace = useVisitSpace();
  return (
    <Dialog name="new-direct" title={m('newDirect')} initialFocus={['input']}>
      <div class="stack">
        <PersonField excluded={[]} onChoose={({ account }) => void action.run(() => client.openDirect(account).then(visitSpace))} />
        <XmppAddressForm onChoose={(account) => void action.run(() => client.openDirect(account).then(visitSpace))} />
        <ErrorNotice error={action.error} />
      </div>
    </Dialog>
  );
}

export function NewGroupDialog(): VNode {
  const messaging = useMessaging();
  const { app, client } = messaging;
  const visitSpace = useVisitSpace();
  const form = useForm({ title: '', people: [] as readonly Person[], moderated: false, open: false });
  const createGroup = async (): Promise<void> => {
    const { title, people, moderated, open } = form.values;
    if (!title.trim()) throw new TranslatedError(m('titleMissing'));
    const space = await client.createGroup({ title: title.trim(), members: people.map(({ account }) => account), moderated });
    if (open) await connectOpenSpaces(messaging).setOpen(space, true).catch(() => app.notice(s('open.failed'), 'warn'));
    visitSpace(space);
  };
  return (
    <FormDialog name="new-group" title={m('newGroup')} submitLabel={m('createGroup')} submit={{ action: 'confirm' }} onSubmit={createGroup}>
      <TextField id="msg-title" label={m('groupTitle')} maxLength={maxTitleLength} required {...form.bind('title')} />
      <PeopleField excluded={[]} {...form.bind('people')} />
      <div>
        <Checkbox class="msg-check" id="msg-open" label={s('open.option')} {...form.bind('open')} />
        <Checkbox class="msg-check" id="msg-moderated" label={m('moderated')} {...form.bind('moderated')} />
      </div>
    </FormDialog>
  );
}

export function AddMembersDialog({ space }: { space: Space }): VNode {
  const [people, setPeople] = useState<readonly Person[]>([]);
  const members = useSelector(() => space.members.current?.map(({ account }) => account) ?? []);
  const addMembers = async (): Promise<void> => {
    if (people.length === 0) throw new TranslatedError(m('peopleMissing'));
    const present = people.filter(({ account }) => members.includes(account));
    if (present.length > 0) {
      setPeople(people.filter((person) => !present.includes(person)));
      throw new TranslatedError(m('alreadyMembers', { names: present.map(({ name }) => name).join(', ') }));
    }
    await space.members.add(...people.map(({ account }) => account));
  };
  return (
    <FormDialog name="add-members" title={m('addMembers')} submitLabel={m('add')} submit={{ action: 'confirm' }} onSubmit={addMembers}>
      <PeopleField excluded={members} value={people} onChange={setPeople} />
      <p class="help">{m('addMembersHelp')}</p>
    </FormDialog>
  );
}
