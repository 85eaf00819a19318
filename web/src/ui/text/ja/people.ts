import type english from '../en/people';

export default {
  unknownAddress: '{address} のユーザーは追加できません。アドレスを修正するか、入力欄を空にしてください。',
  notChosen: '「{text}」を候補から選ぶか、メールアドレスをすべて入力するか、入力欄を空にしてください。',
  notSearched: 'アドレスを検索できませんでした。もう一度お試しください。',
} satisfies typeof english;
