import type { VNode } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { User } from '../../../lib/account/identity';
import { encodePhoto, maxFileMegabytes } from '../../../lib/account/photos';
import { Button } from '../../../ui/components/button';
import { ErrorNotice, Notice } from '../../../ui/components/feedback';
import { useAction } from '../../../ui/components/query';
import { p } from '../../../ui/text/photo';
import type { HostProps } from '../host';
import { getPhotos, usePhoto } from '../photo';
import { Section } from './parts';

export function PhotoSection({ app, user }: HostProps<'account' | 'notice'> & { user: User }): VNode {
  const hasPhoto = usePhoto(app.account, user.id) !== '';
  const input = useRef<HTMLInputElement>(null);
  const chooseButton = useRef<HTMLButtonElement>(null);
  const action = useAction();
  const [unreadable, setUnreadable] = useState(false);
  const replacePhoto = (file: File | null): void => void action.run(async () => {
    const image = file && await encodePhoto(file);
    setUnreadable(file !== null && !image);
    if (file && !image) return;
    chooseButton.current?.focus();
    await getPhotos(app.account).replaceOwn(user.id, image);
    app.notice(p(image ? 'photo.saved' : 'photo.removed'));
  });
  const handleChoice = (element: HTMLInputElement): void => {
    const file = element.files?.[0];
    element.value = ''; // so that the same file can be chosen again
    if (file) replacePhoto(file);
  };
  return (
    <Section title={p('photo.title')} help={p('photo.help')}>
      <input ref={input} type="file" accept="image/*" hidden onChange={(e) => handleChoice(e.currentTarget)} />
      <div class="row">
        <Button ref={chooseButton} action="choose-photo" busy={action.busy} onClick={() => input.current?.click()}>{p('photo.choose')}</Button>
        {hasPhoto && <Button action="remove-photo" onClick={() => replacePhoto(null)}>{p('photo.remove')}</Button>}
      </div>
      {unreadable && <Notice tone="danger">{p('photo.unreadable', { size: maxFileMegabytes })}</Notice>}
      <ErrorNotice error={action.error} />
    </Section>
  );
}
