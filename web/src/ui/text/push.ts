// The text of push notifications. It is separate so that the service worker loads no other table.

export const pushText = {
  en: { message: 'New message', mention: 'You were mentioned' },
  ja: { message: '新しいメッセージがあります', mention: 'あなた宛てのメンションがあります' },
} as const;
