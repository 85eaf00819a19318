import type english from '../en/photo';

export default {
  'photo.title': 'プロフィール写真',
  'photo.help': '設定は任意です。メッセージで名前の横に表示され、組織内の人が見られます。位置情報などのメタデータは削除されます。',
  'photo.choose': '写真を選択',
  'photo.remove': '写真を削除',
  'photo.saved': '写真を保存しました',
  'photo.removed': '写真を削除しました',
  'photo.unreadable': 'このファイルは使用できません。{size} MB 以下の JPEG、PNG、WebP 画像を選択してください。',
} satisfies typeof english;
