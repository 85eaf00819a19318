import type { VNode } from 'preact';
import { useContext, useState } from 'preact/hooks';
import { Button } from '../../ui/components/button';
import { Dialog } from '../../ui/components/dialog';
import { LoadError, lazy } from '../../ui/components/lazy';
import { t } from '../../ui/text/calendar';
import { MessagingContext } from '../messages/context';
import type { Shell } from '../messages/shell';

const ConnectionSection = lazy<object>(async () => (await import('./connection')).ConnectionSection, LoadError);
const FeedSection = lazy(async () => (await import('./feed')).FeedSection, LoadError);

/** Opens the settings of the user's calendar. The feed also works without messaging. */
export function CalendarButton({ app }: { app: Shell }): VNode {
  const [isOpen, setOpen] = useState(false);
  const hasMessaging = useContext(MessagingContext) !== null;
  return (
    <div>
      <Button small icon="calendar" action="calendar-settings" onClick={() => setOpen(true)}>{t('settings.title')}</Button>
      {isOpen && (
        <Dialog name="calendar-settings" title={t('settings.title')} lightDismiss={false} onClose={() => setOpen(false)}>
          <div class="stack calendar-settings">{hasMessaging && <ConnectionSection />}<FeedSection app={app} /></div>
        </Dialog>
      )}
    </div>
  );
}
