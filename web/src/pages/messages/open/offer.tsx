import { useLayoutEffect } from 'preact/hooks';
import { ErrorDescriber } from '../../../ui/components/feedback';
import { FormDialog } from '../../../ui/components/dialog';
import { m } from '../../../ui/text/messaging';
import { s } from '../../../ui/text/spaces';
import { useMessaging } from '../context';
import { showDialog } from '../dialogs';
import { connectOpenSpaces, describeJoinFailure } from './actions';

const describeFailure = (error: unknown) => ({ summary: describeJoinFailure(error), detail: '' });

/** Offers to join when a link leads to an open space of which the user is not a member. */
export function useJoinOffer(id: string): void {
  const messaging = useMessaging();
  useLayoutEffect(() => {
    if (!id || messaging.client.getSpace(id)) return;
    let active = true;
    const spaces = connectOpenSpaces(messaging);
    spaces.findSpace(id).then((space) => {
      if (!active || !space || messaging.client.getSpace(id)) return;
      showDialog(messaging, (
        <ErrorDescriber.Provider value={describeFailure}>
          <FormDialog name="join-space" title={space.title.trim() || m('untitled')} submitLabel={s('join')} submit={{ action: 'join-space' }} onSubmit={() => spaces.joinSpace(id)}>
            <p>{s('join.help')}</p>
          </FormDialog>
        </ErrorDescriber.Provider>
      ));
    }, () => undefined); // the page already says that the user is not a member
    return () => { active = false; };
  }, [messaging, id]);
}
