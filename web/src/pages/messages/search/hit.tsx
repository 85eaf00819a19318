// A search result: a part of a message, with its matches marked.

import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { locateMatches } from '../../../lib/messaging/matches';
import type { SearchHit } from '../../../lib/messaging/search';
import { Icon } from '../../../ui/components/icon';
import { language } from '../../../ui/i18n';
import { t } from '../../../ui/text/incoming';
import { m } from '../../../ui/text/messaging';
import { Link } from '../../account/link';
import { useMessaging, useSelector } from '../context';
import { flattenNodes } from '../format/nodes';
import { translateNotice } from '../incoming/notices';
import { parseMarkdown } from '../markdown';
import { memoByContent } from '../memo';
import { nameOf, titleOf } from '../people/names';

const leadLength = 30;
const snippetLength = 160;

export const HitLink = memoByContent(({ hit, path, isCurrent }: { hit: SearchHit; path: string; isCurrent: boolean }) => {
  const { app } = useMessaging();
  const { space, matches, message: { thread, sender, created, content, webhook } } = hit;
  const nodes = useMemo(() => parseMarkdown(translateNotice(content?.text ?? '')), [content?.text]);
  const { name, title, text } = useSelector((client) => ({ name: nameOf(client, sender), title: titleOf(client, space), text: flattenNodes(nodes, (account) => nameOf(client, account)) }));
  return (
    <Link app={app} href={path} class="msg-hit" aria-current={isCurrent}>
      <span class="msg-head"><strong>{name}</strong><time>{created.toLocaleString(language(), { dateStyle: 'medium', timeStyle: 'short' })}</time></span>
      <span class="msg-tagged help"><span>{title}</span>{thread > 0 && <span class="msg-tag">{m('thread')}</span>}</span>
      {webhook?.mail && <span class="msg-snippet help">{t('mail.from')} <bdi>{webhook.username}</bdi></span>}
      <span class="msg-snippet" dir="auto"><Snippet text={text || (content?.meeting ? m('meetingStarted') : '')} matches={matches} /></span>
      {content?.files?.map((file) => <span class="msg-snippet file"><Icon name="file" /><bdi><Snippet text={file.name} matches={matches} /></bdi></span>)}
    </Link>
  );
});

/** Cuts a long text around its first match. */
function Snippet({ text, matches }: { text: string; matches: readonly string[] }): VNode {
  const ranges = locateMatches(text, matches);
  const alignToCharacter = (at: number): number => (/[\udc00-\udfff]/.test(text[at] ?? '') ? at - 1 : at);
  const from = alignToCharacter(Math.max(0, Math.min((ranges[0]?.start ?? 0) - leadLength, text.length - snippetLength)));
  const to = alignToCharacter(Math.min(text.length, from + snippetLength));
  const shown = ranges.filter(({ start }) => start < to);
  return (
    <>
      {from > 0 && '…'}
      {shown.map(({ start, end }, i) => <>{text.slice(shown[i - 1]?.end ?? from, start)}<mark>{text.slice(start, Math.min(end, to))}</mark></>)}
      {text.slice(shown.at(-1)?.end ?? from, to)}
      {to < text.length && '…'}
    </>
  );
}
