import type english from '../en/offline';

export default {
  offline: 'オフラインです。メッセージは再接続後に送信されます。',
  outdated: 'Sotto が更新されました。',
  reload: '再読み込み',
  install: 'Sotto をインストール',
} satisfies typeof english;
