import type english from '../../en/client/keyholders';

export default {
  'holder.unnamed': '名前のない参加者',
  'holder.elsewhere': '別のルームにいます（聞き取り可能）',
  'holder.leaving': '退出中（まだ聞き取り可能）',
  'holder.unlisted': 'サーバーが隠しています（聞き取り可能）',
  'holder.mark.elsewhere': '別室の {count} 人も聞き取り可能',
  'holder.present': '{name} が会議の鍵を持っています',
  'holder.present.elsewhere': '別のルームにいる {name} さんも会議の鍵を持っています',
  'holder.added': '{name} に会議の鍵が渡されました',
  'holder.added.many': '{name} ほか {count} 人に会議の鍵が渡されました',
  'holder.kind.streaming': '配信中継サービス',
  'holder.kind.captions': '字幕サービス',
  'holder.kind.viewers': '視聴リンク',
  'holder.kind.unknown': '不明なサービス',
  'holder.note.viewers': 'リンクを知っている人は誰でも視聴できます',
  'holder.explain.service': '参加者リストにあるサービスが会議の鍵を持っているため、会議の映像と音声にアクセスできます。',
  'holder.state.service': '暗号化されています（鍵を持つサービスが参加中）',
} satisfies typeof english;
