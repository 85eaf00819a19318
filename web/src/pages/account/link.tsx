import type { HTMLAttributes, VNode } from 'preact';
import type { HostProps } from './host';

type LinkProps = HostProps<'visit'> & Omit<HTMLAttributes<HTMLAnchorElement>, 'role' | 'onClick'> & { readonly href: string };

/** A link to another page of the client, which a plain click follows without a page load. */
export function Link({ app, href, ...native }: LinkProps): VNode {
  const followLink = (event: MouseEvent): void => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    app.visit(href);
  };
  return <a {...native} href={href} onClick={followLink} />;
}
