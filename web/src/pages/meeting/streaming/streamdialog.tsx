// The dialog in which a host streams the meeting to a destination that a streaming connector lists.

import type { VNode } from 'preact';
import { Dialog } from '../../../ui/components/dialog';
import { ErrorNotice } from '../../../ui/components/feedback';
import { SelectField, TextField } from '../../../ui/components/fields';
import { Form } from '../../../ui/components/form';
import { useQuery } from '../../../ui/components/query';
import { useStore } from '../../../ui/hooks';
import { t } from '../../../ui/text/dialogs';
import type { Key } from '../../../ui/text/dialogs';
import type { ViewProps } from '../../viewprops';
import type { StreamController } from './controller';
import { findProtection, forbidsStream } from './protection';
import type { Protection } from './protection';

const pollMs = 1500;

const protectionNotes: Record<Protection, Key | null> = {
  'encrypted': 'stream.help.encrypted',
  'unencrypted': null,
  'fallback': 'stream.unapproved',
  'required': 'stream.unapproved.required',
  'zero-trust': 'stream.zeroTrust',
  'viewer-link': 'viewerLink.blocks.stream',
};

export function StreamDialog({ app, state }: ViewProps): VNode {
  const { streaming } = app;
  const { stream, busy, error } = useStore(streaming.store);
  useQuery(() => streaming.refreshStatus(), [], pollMs);
  const protection = findProtection(state, streaming.destination);
  return (
    <Dialog name="stream" title={t('stream.title')} onClose={() => app.dialog('')}>
      <Form
        onSubmit={() => streaming.toggleStream()}
        submitLabel={t(streaming.active ? 'stream.stop' : 'stream.start')}
        submit={{ action: 'toggle-stream', disabled: busy || (!streaming.active && forbidsStream(protection)) }}
        footer={<p class="help">{t('stream.help')}</p>}
      >
        {!streaming.active && <StreamFields streaming={streaming} protection={protection} />}
        <p role="status" class={stream?.state === 'failed' ? 'help warn' : undefined} data-stream={stream?.state ?? ''} hidden={!stream}>{streaming.describeStream()}</p>
        <ErrorNotice error={error} />
      </Form>
    </Dialog>
  );
}

function StreamFields({ streaming: { store, destination }, protection }: { streaming: StreamController; protection: Protection }): VNode {
  const values = store.get();
  const note = protectionNotes[protection];
  return (
    <>
      <SelectField
        id="stream-destination" name="destination" label={t('stream.destination')}
        options={values.destinations.map(({ name, label }) => [name, label ?? name])}
        value={destination?.name ?? ''} onChange={(destinationName) => store.dispatch({ destinationName })}
      />
      {destination?.needsKey && (
        <TextField id="stream-key" name="key" type="password" label={t('stream.key')} required maxLength={512} value={values.key} onChange={(key) => store.dispatch({ key })} />
      )}
      <SelectField
        id="stream-layout" name="layout" label={t('stream.layout')}
        options={[['grid', t('stream.layout.grid')], ['speaker', t('stream.layout.speaker')]]}
        value={values.layout} onChange={(layout) => store.dispatch({ layout })}
      />
      {note && <p class={protection === 'encrypted' ? 'help' : 'help warn'} data-protection={protection}>{t(note)}</p>}
    </>
  );
}
