import type english from '../../en/client/applications';

export default {
  'application.only.title': '参加には招待が必要です',
  'error.application_only': 'このリンクだけでは参加できません。',
  'hint.application_only': '招待元のアプリまたはウェブサイトから会議を開いてください。',
  'error.application_token': '招待の有効期限が切れているか、無効になっています。',
  'hint.application_token': '招待元のアプリまたはウェブサイトから会議を開き直してください。',
  'error.not_permitted': 'この招待では、この操作は許可されていません。',
  'hint.not_permitted': '会議の主催者にお問い合わせください。',
  'application.noCamera': 'カメラなしで参加します',
  'application.sendOnly': 'この招待では、他の参加者の映像と音声は受信できません。',
} satisfies typeof english;
