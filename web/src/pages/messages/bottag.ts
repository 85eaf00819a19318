// The label that tells a bot from a person.

import { m } from '../../ui/text/messaging';
import { h } from '../../ui/dom';
import { isBot } from '../../lib/account/identity';

export function botTag(account: string): HTMLElement | false {
  return isBot(account) && h('span', { class: 'msg-tag bot', title: m('botHelp') }, m('bot'));
}
