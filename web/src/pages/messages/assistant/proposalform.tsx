import type { VNode } from 'preact';
import type { Space } from '../../../lib/messaging/space';
import { Button } from '../../../ui/components/button';
import { useCloseDialog } from '../../../ui/components/dialog';
import { Form } from '../../../ui/components/form';
import type { FormProps } from '../../../ui/components/form';
import { m } from '../../../ui/text/messaging';

/** Where the assistant was asked. */
export interface Origin {
  readonly space: Space;
  readonly thread: number;
  /** Clears the draft. A request that was not carried out stays there. */
  readonly onDone: () => void;
}

/** Shows what the assistant proposes. Submitting it is the user's approval. */
export function ProposalForm(props: Omit<FormProps, 'buttons'>): VNode {
  const close = useCloseDialog();
  return <Form {...props} buttons={<Button action="cancel" onClick={() => close()}>{m('cancel')}</Button>} />;
}
