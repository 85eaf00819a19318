// Interface text of the rooms of applications. The tables in en.ts and ja.ts include it.

export const applicationsEn = {
  'application.only.title': 'You need an invitation',
  'error.application_only': 'This link alone does not let you join.',
  'hint.application_only': 'Open the meeting from the app or website that invited you.',
  'error.application_token': 'Your invitation has expired or is no longer valid.',
  'hint.application_token': 'Open the meeting again from the app or website that invited you.',
  'error.not_permitted': 'Your invitation does not allow this.',
  'hint.not_permitted': 'Ask the organizer of the meeting.',
  'application.readOnly': 'You can read the chat, but not send messages.',
  'application.noCamera': 'You will join without a camera',
  'application.sendOnly': 'Your invitation does not let you see or hear the others.',
};

export const applicationsJa: Record<keyof typeof applicationsEn, string> = {
  'application.only.title': '参加には招待が必要です',
  'error.application_only': 'このリンクだけでは参加できません。',
  'hint.application_only': '招待元のアプリまたはウェブサイトから会議を開いてください。',
  'error.application_token': '招待の有効期限が切れているか、無効になっています。',
  'hint.application_token': '招待元のアプリまたはウェブサイトから会議を開き直してください。',
  'error.not_permitted': 'この招待では、この操作は許可されていません。',
  'hint.not_permitted': '会議の主催者にお問い合わせください。',
  'application.readOnly': 'チャットは閲覧のみ可能です。',
  'application.noCamera': 'カメラなしで参加します',
  'application.sendOnly': 'この招待では、他の参加者の映像と音声は受信できません。',
};
