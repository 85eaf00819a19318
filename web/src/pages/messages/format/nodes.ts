export type Tag = 'p' | 'h4' | 'strong' | 'em' | 'del' | 'code' | 'pre' | 'blockquote' | 'br' | 'table' | 'tr' | 'th' | 'td' | 'a';

export type MarkdownNode =
  | string
  | { readonly mention: string }
  | { readonly tag: Tag; readonly children: readonly MarkdownNode[]; readonly href?: string };

export const mentionSyntax = /<@([\w.:-]+@[a-z0-9.-]+)>/g;

const inlineTags = new Set<Tag>(['a', 'code', 'em', 'strong']);

/** Returns the text on one line, without its markup. */
export function flattenNodes(nodes: readonly MarkdownNode[], nameOf: (account: string) => string): string {
  const flattenNode = (node: MarkdownNode): string => {
    if (typeof node === 'string') return node;
    if ('mention' in node) return `@${nameOf(node.mention)}`;
    const text = node.children.map(flattenNode).join('');
    if (node.tag === 'del') return `~~${text}~~`; // without a mark, withdrawn words would read as valid
    return inlineTags.has(node.tag) ? text : ` ${text} `;
  };
  return nodes.map(flattenNode).join('').replace(/\s+/g, ' ').trim();
}

/** Reports whether anything is shown other than as plain text. */
export function hasFormatting(nodes: readonly MarkdownNode[]): boolean {
  return nodes.some((node) => typeof node !== 'string' && 'tag' in node && (node.tag === 'p' ? hasFormatting(node.children) : node.tag !== 'br'));
}
