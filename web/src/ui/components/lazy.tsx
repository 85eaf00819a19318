import type { FunctionComponent, VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { ErrorNotice } from './feedback';

export interface LazyComponent<Props> extends FunctionComponent<Props> {
  /** Loads the code before its first use, and reports whether that succeeded. */
  preload(): Promise<boolean>;
}

/** Offers a reload, because an upgrade may have replaced the file and browsers cache a failed import. */
export function LoadError(): VNode {
  return <ErrorNotice error="network" onRetry={() => location.reload()} />;
}

export function PageLoadError(): VNode {
  return <main class="account-body"><LoadError /></main>;
}

/** Returns a component that loads its code when it is first mounted, and renders nothing until then. */
export function lazy<Props extends object>(load: () => Promise<FunctionComponent<Props>>, Failure: FunctionComponent<NoInfer<Props>> = PageLoadError): LazyComponent<Props> {
  let Loaded: FunctionComponent<Props> | undefined;
  const preload = async (): Promise<boolean> => {
    try {
      Loaded ??= await load();
      return true;
    } catch {
      return false;
    }
  };
  function Lazy(props: Props): VNode | null {
    const [settled, setSettled] = useState(false);
    useLayoutEffect(() => {
      if (!Loaded) void preload().then(() => setSettled(true));
    }, []);
    if (Loaded) return <Loaded {...props} />;
    return settled ? <Failure {...props} /> : null;
  }
  return Object.assign(Lazy, { preload });
}
