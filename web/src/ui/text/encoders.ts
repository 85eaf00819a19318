// Interface text about encoders that wait at the streaming connector. The tables in en.ts and ja.ts include it.

export const encodersEn = {
  'encoder.tile': '{name} ({title})',
  'encoder.knocked': 'The encoder {name} wants to join',
  'encoder.keys': 'Admitting an encoder gives the streaming connector the meeting’s keys. The meeting stays encrypted.',
  'encoder.knocked.encrypted': '{text}. Admitting an encoder gives the streaming connector the meeting’s keys.',
};

export const encodersJa: Record<keyof typeof encodersEn, string> = {
  'encoder.tile': '{name}（{title}）',
  'encoder.knocked': 'エンコーダー {name} が参加を希望しています',
  'encoder.keys': 'エンコーダーの入室を許可すると、配信コネクターに会議の鍵が渡されます。会議の暗号化は維持されます。',
  'encoder.knocked.encrypted': '{text}。エンコーダーの入室を許可すると、配信コネクターに会議の鍵が渡されます。',
};
