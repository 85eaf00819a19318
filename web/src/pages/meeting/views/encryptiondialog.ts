// What the lock means: the state, the security code, the key holders, the log of membership
// changes, and for hosts the room's policy.

import type { App } from '../app';
import { displayName, isRecorder, isTelephone, isWeaker, parseConnectorKind, pinOf } from '../../../lib/e2ee/status';
import type { GroupMember, KeyHolder, MembershipChange } from '../../../lib/e2ee/status';
import { failureOf } from '../../../lib/api';
import { clock, raw, t } from '../../../ui/i18n';
import type { Text } from '../../../ui/i18n';
import { chooseName } from '../../../lib/meeting/rows';
import type { State } from '../../../lib/meeting/state';
import { hasViewerLink } from '../viewerlink';
import { certificationNote } from './certification';
import { titleOfMember, titleOfRow } from './connectorkinds';
import { dialog } from '../../../ui/dialog';
import { h, setText } from '../../../ui/dom';
import { describeAlarms, describeCauses, explain, summarize } from './encryption';
import { streamPermissions } from './guard';
import { icon } from '../../../ui/icons';
import { IdentityBadge, describeService, identityOf } from './identity';
import type { View } from '../../../ui/view';

const choices = ['off', 'preferred', 'required', 'zero-trust'] as const;
type Choice = (typeof choices)[number];

const looks = { encrypted: '', connector: 'fair', starting: 'fair', fallback: 'fair', alarm: 'poor' } as const;

export function encryptionDialog(app: App): View {
  const verdict = h('div', { role: 'status' });
  const reasons = h('ul', { class: 'reasons' });
  const explanation = h('p', { class: 'help' });
  const code = h('p', { class: 'security-code' });
  const members = h('ul', { class: 'key-holders' });
  const service = h('p', { class: 'help identity-service' });
  const log = h('ol', { class: 'key-log' });
  const group = h('div', { class: 'stack' },
    h('section', {}, h('h3', {}, t('e2ee.code')), code, h('p', { class: 'help' }, t('e2ee.code.help'))),
    h('section', {}, h('h3', {}, t('e2ee.members')), members, service),
    h('details', {}, h('summary', {}, t('e2ee.log')), log));
  const policy = policyForm(app);
  const streams = streamPermissions(app);
  const frame = dialog('encryption', t('e2ee.title'), () => app.dialog(''), verdict, reasons, explanation, group, policy.element, streams.element);
  let drawn: unknown[] = [];

  const draw = (s: State) => {
    const { encryption } = s;
    const { protection, glyph, title } = summarize(encryption);
    verdict.className = `verdict ${looks[protection]}`;
    verdict.replaceChildren(icon(glyph), h('span', {}, title));
    reasons.replaceChildren(...[...describeAlarms(encryption), ...describeCauses(encryption)].map((text) => h('li', {}, h('bdi', {}, text))));
    reasons.hidden = reasons.childElementCount === 0;
    setText(explanation, raw(explain(encryption).join(' ')));
    group.hidden = encryption.mode !== 'encrypted' || encryption.code === '';
    code.replaceChildren(...encryption.code.split(' ').map((digits) => h('span', {}, raw(`${digits} `))));
    members.replaceChildren(...encryption.keyHolders.map((member) => (member.connector ? connectorRow(s, member, member.connector) : memberRow(s, member))));
    service.replaceChildren(...describeService(encryption).map((text) => h('span', {}, text)));
    service.hidden = service.childElementCount === 0;
    log.replaceChildren(...[...encryption.log].reverse().map((change) => h('li', {}, h('time', {}, clock(new Date(change.at))), h('bdi', {}, describeChange(change)))));
  };

  return {
    element: frame.element,
    update(s) {
      const open = s.dialog === 'encryption';
      const now = [s.encryption, s.people, s.breakouts];
      if (open && now.some((value, i) => value !== drawn[i])) {
        drawn = now;
        draw(s);
      }
      policy.update(s);
      streams.update(s);
      frame.show(open);
    },
  };
}

function describeChange({ kind, name, connectorKind }: MembershipChange): Text {
  if (kind !== 'restarted' && connectorKind === 'recorder') return t(`connector.log.${kind}`);
  return t(`e2ee.log.${kind}`, { name: titleOfRow({ kind: connectorKind ? parseConnectorKind(connectorKind) : 'person', name: chooseName(name) }) });
}

function memberRow(s: State, member: KeyHolder): HTMLElement {
  const { people, me } = s;
  const { participant, name } = member;
  const identity = identityOf(s, participant);
  const listed = people.find((p) => p.id === participant);
  let note: Text | false = false;
  if (participant === me) note = t('chat.you');
  else if (member.presence !== 'here') note = t(`holder.${member.presence}`);
  else if (listed && listed.name !== name && identity?.state !== 'verified') note = t('e2ee.member.renamed', { name });
  const badge = new IdentityBadge();
  badge.update(identity);
  const notes = [identity?.email, identity?.mismatch, note].filter((text) => text).join(' · ');
  return h('li', { data: { participant } },
    h('bdi', {}, titleOfRow({ kind: 'person', name: chooseName(displayName(member, listed?.name ?? ''), name) })), badge.element, notes !== '' && h('bdi', { class: 'help' }, raw(notes)));
}

function connectorRow({ encryption }: State, connector: GroupMember, { admittedBy, key }: NonNullable<GroupMember['connector']>): HTMLElement {
  const { participant, name } = connector;
  const host = encryption.members.find((member) => member.participant === admittedBy);
  const by = host ? t('connector.admittedBy', { name: displayName(host, host.name) }) : t('connector.admittedByAbsent');
  if (isTelephone(connector)) {
    return h('li', { class: 'connector', data: { participant } }, h('bdi', {}, raw(name)), h('bdi', { class: 'help' }, t('phone.gateway'), raw(' · '), by), certificationNote(connector));
  }
  return h('li', { class: 'connector', data: { participant } },
    h('span', {}, titleOfMember(connector)), h('bdi', { class: 'help' }, by), certificationNote(connector), h('span', { class: 'help connector-key' }, t('connector.key', { key })));
}

function policyForm(app: App): View {
  const options = choices.map((value) => h('option', { value }, t(`e2ee.policy.${value}`)));
  const select = h('select', { class: 'input', id: 'encryption-policy', on: { change: () => view.update(app.state) } }, ...options);
  const help = h('p', { class: 'help' });
  const apply = h('button', { class: 'button', type: 'submit', data: { action: 'apply-policy' } }, t('e2ee.policy.apply'));
  const submit = async (e: Event) => {
    e.preventDefault();
    const choice = select.value as Choice;
    const fields = choice === 'zero-trust' ? { policy: 'required' as const, zeroTrust: true } : { policy: choice };
    const { sendConsent } = app.room;
    if (choice === 'off' && !await sendConsent.confirmFallback('policy')) return;
    await app.room.ask('encryption', fields).catch((error: unknown) => {
      sendConsent.cancelFallback('policy');
      app.problem(failureOf(error).problem);
    });
  };
  const element = h('form', { class: 'field', on: { submit: (e) => void submit(e) } },
    h('label', { for: 'encryption-policy' }, t('e2ee.policy')), h('div', { class: 'join-row' }, select, apply), help);
  let current = '';
  const view: View = {
    element,
    update({ role, encryption: { policy, pin, mode, causes, members } }) {
      element.hidden = role !== 'host';
      if (current !== (pin || policy)) select.value = current = pin || policy;
      const blocked = mode === 'unsupported' || causes.some((cause) => cause.kind !== 'policy');
      const excluded = members.some(isRecorder) ? ['off', 'zero-trust'] : members.some(isTelephone) ? ['zero-trust'] : [];
      for (const option of options) option.disabled = isWeaker(pinOf(option.value), pin) || (blocked && pinOf(option.value) !== '') || excluded.includes(option.value);
      const needsRevocation = select.value === 'off' && hasViewerLink(app.state);
      apply.disabled = select.value === current || needsRevocation;
      setText(help, t(needsRevocation ? 'viewerLink.blocks.off' : `e2ee.policy.${select.value as Choice}.help`));
    },
  };
  return view;
}
