import type english from '../en/offline';

export default {
  offline: 'オフラインです。再接続後に送信します。',
  outdated: 'Sotto が更新されました。',
  reload: '再読み込み',
  install: 'Sotto をインストール',
} satisfies typeof english;
