import type { VNode } from 'preact';
import { useLayoutEffect } from 'preact/hooks';
import type { Space } from '../../../lib/messaging/space';
import { isXmppContact } from '../../../lib/messaging/xmpp';
import { Button, IconButton } from '../../../ui/components/button';
import { c } from '../../../ui/text/calls';
import { useMessaging, useSelector } from '../context';
import { isReadOnly } from '../permissions';
import { getPhone } from './phone';

/** The buttons in the header of a conversation. */
export function CallButton({ space }: { space: Space }): VNode | null {
  const phone = getPhone(useMessaging().client);
  const latest = useSelector(() => Math.max(0, ...phone.log.selectCalls((call) => call.spaceId === space.id).map((call) => call.sequence)));
  useLayoutEffect(() => (latest ? phone.log.getCall(space.id, latest).watch() : undefined), [space.id, latest]); // a member who was not rung is no party
  const isActive = useSelector(() => phone.log.selectCalls((call) => call.spaceId === space.id && (call.ownState || call.sequence === latest) && call.state?.active).length > 0);
  if (useSelector(() => isReadOnly(space)) || isXmppContact(space.info.peer)) return null;
  const label = c(isActive ? 'joinCall' : 'call');
  return (
    <>
      {!isActive && <IconButton icon="telephone" label={c('audioCall')} action="start-audio-call" onClick={() => void phone.start(space, false)} />}
      <Button small class="msg-meet" variant={isActive ? 'primary' : undefined} icon="camera" action="start-meeting" aria-label={label} onClick={() => phone.start(space)}>
        {label}
      </Button>
    </>
  );
}
