// The entry point of the messages page.

import './messaging.css';
import './search/search.css';
import type { VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import type { AccountState } from '../../lib/account/agent';
import type { Route } from '../../lib/route';
import { memo } from '../../ui/components/memo';
import { useScreen } from '../../ui/screen';
import { m } from '../../ui/text/messaging';
import { removeStaleCopies } from './saving';
import { Workspace } from './workspace';

/** Renders when the URL or the account changes, but not with every event of a floating meeting. */
export const MessagesPage = memo<{ route: Route; account: AccountState }>((): VNode => {
  useEffect(() => void removeStaleCopies(), []);
  useScreen(m('title')); // names no space, because browsers keep titles in their history
  return <div class="msg-page"><Workspace /></div>;
});
