// The texts of the form that changes a meeting's organizer. They are loaded with it.

import { extendText } from '../i18n';

const en = {
  'plan.transfer.label': 'Email address of the new organizer',
  'plan.transfer.help': 'The link and the code stay the same. Existing host links stop working.',
  'plan.transfer.unknown': 'No other user of your organization has this address.',
  'plan.transfer.full': 'This user has too many scheduled meetings.',
};

const ja: typeof en = {
  'plan.transfer.label': '新しい主催者のメールアドレス',
  'plan.transfer.help': '会議のリンクとコードは変わりません。これまでの主催者用リンクは使えなくなります。',
  'plan.transfer.unknown': 'このメールアドレスのユーザーは、組織内にほかにいません。',
  'plan.transfer.full': 'このユーザーは予約できる会議の上限に達しています。',
};

export const t = extendText({ en, ja });
