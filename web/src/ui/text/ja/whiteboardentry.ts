import type english from '../en/whiteboardentry';

export default {
  'board.inUse': 'ホワイトボードに書き込みがあります。',
  'board.open': '開く',
  'board.new': '新しいホワイトボード',
  'board.name': '名前',
  'board.create': '作成',
} satisfies typeof english;
