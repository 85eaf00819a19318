import type { VNode } from 'preact';
import { translateFinding } from './findings';

/** Shows a finding or a remedy in the console's language, if it is known, with its `commands` as code. */
export function FindingText({ text = '' }: { text: string | undefined }): VNode {
  const translated = translateFinding(text);
  return (
    <span lang={translated === text ? 'en' : undefined}>
      {translated.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? <code key={part}>{part}</code> : part))}
    </span>
  );
}
