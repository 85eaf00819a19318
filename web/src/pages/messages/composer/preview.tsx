import type { VNode } from 'preact';
import { useMemo } from 'preact/hooks';
import { trimMessage } from '../../../lib/typedtext';
import { historyText } from '../../../ui/text/history';
import { hasFormatting } from '../format/nodes';
import { FormattedText } from '../format/text';
import { parseMarkdown } from '../markdown';

/** Shows a draft as it will arrive, unless that is as plain text. */
export function DraftPreview({ text }: { text: string }): VNode | null {
  const nodes = useMemo(() => parseMarkdown(trimMessage(text)), [text]);
  if (!hasFormatting(nodes)) return null;
  return (
    <div class="msg-draft-preview" role="group" aria-label={historyText('preview')} tabIndex={0}>
      <small aria-hidden="true">{historyText('preview')}</small>
      <FormattedText nodes={nodes} />
    </div>
  );
}
