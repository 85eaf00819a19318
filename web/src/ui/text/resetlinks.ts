// The texts of the dialog that resets a room's links. They are loaded with it.

const en = {
  stops: 'All earlier host links, viewer links and encoder tokens for this room stop working. Viewers and encoders are disconnected, and anyone who has left must join as a new participant.',
  stays: 'You remain a host, and participants stay in the meeting with their roles. The invitation link and the meeting code keep working: use the waiting room or lock the meeting to keep people out.',
  confirm: 'Reset links',
  refused: 'Your host link is no longer valid. Ask the organizer for a new one.',
};

const ja: typeof en = {
  stops: 'このルームで発行済みの主催者用リンク、視聴リンク、エンコーダー用トークンがすべて無効になります。視聴者とエンコーダーは切断され、退出済みの人は新しい参加者として入り直す必要があります。',
  stays: 'あなたは主催者のままで、参加中の人も同じ役割で会議に残ります。招待リンクと会議コードは引き続き使えます。参加を制限するには、待機室を使うか会議をロックしてください。',
  confirm: 'リセット',
  refused: 'この主催者用リンクは無効になっています。会議の作成者に新しいリンクを依頼してください。',
};

export const resetLinksTexts = { en, ja };
