import type english from '../en/grants';
import grantNames from './grantnames';

export default {
  ...grantNames,
  title: 'リンクとトークン',
  help: 'あなたが発行したアクセス権です。不要になったものは失効させてください。',
  expires: '有効期限：',
  more: 'さらに表示',
} satisfies typeof english;
