// The texts of confirming sign-ins, which load with their cards.

import { language, raw } from '../i18n';
import type { Text } from '../i18n';

const en = {
  waitingTitle: 'Confirm this sign-in',
  afterReset: 'Your password or second factors were reset. Your messages and recordings stay locked here until this sign-in is confirmed.',
  afterLink: 'Single sign-on for your account was set up or reset. Your messages and recordings stay locked here until this sign-in is confirmed.',
  afterProvider: 'Your organization’s single sign-on settings have changed. Your messages and recordings stay locked here until officers confirm the change, or this sign-in is confirmed.',
  byDevice: 'On a device where you were signed in before, open the account or sign-in page and enter this code.',
  byOfficer: 'Or give the code and your address, {address}, directly to one of your organization’s key officers.',
  meanwhile: 'You can join and start meetings meanwhile. This page updates by itself.',
  offerTitle: 'Confirm a new sign-in',
  offer: 'A new sign-in to {address} is waiting for access to your messages. If it is yours, enter the code from its screen. Never enter a code that someone else gives you, even an administrator.',
  confirmed: 'The sign-in is confirmed.',
};

const ja: typeof en = {
  waitingTitle: 'このサインインの承認が必要です',
  afterReset: 'パスワードまたは 2 段階認証がリセットされました。このサインインが承認されるまで、このデバイスではメッセージと録画を開けません。',
  afterLink: 'アカウントのシングルサインオンが設定またはリセットされました。このサインインが承認されるまで、このデバイスではメッセージと録画を開けません。',
  afterProvider: '組織のシングルサインオンの設定が変更されました。オフィサーが変更を承認するか、このサインインが承認されるまで、このデバイスではメッセージと録画を開けません。',
  byDevice: '以前サインインしていたデバイスで、アカウント画面またはサインイン画面を開き、このコードを入力してください。',
  byOfficer: 'または、このコードとメールアドレス（{address}）を、組織の鍵管理オフィサーに直接伝えてください。',
  meanwhile: '承認を待つ間も、会議の参加と開始はできます。この画面は自動的に更新されます。',
  offerTitle: '新しいサインインを承認',
  offer: '{address} への新しいサインインが、メッセージへのアクセスを待っています。ご自身のサインインであれば、その画面に表示されたコードを入力してください。管理者を含め、他の人から伝えられたコードは入力しないでください。',
  confirmed: 'サインインを承認しました。',
};

export function confirmationText(key: keyof typeof en, address = ''): Text {
  return raw({ en, ja }[language()][key].replace('{address}', () => address));
}
