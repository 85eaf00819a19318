import type english from '../en/scheduletransfer';

export default {
  'plan.transfer.label': '新しい主催者のメールアドレス',
  'plan.transfer.help': '会議のリンクとコードは変わりません。これまでの主催者用リンクは使えなくなります。',
  'plan.transfer.unknown': 'このメールアドレスのユーザーは、組織内にほかにいません。',
  'plan.transfer.full': 'このユーザーは予約できる会議の上限に達しています。',
} satisfies typeof english;
