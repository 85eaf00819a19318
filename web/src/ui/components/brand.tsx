// The organization's name and logo, in place of the product's.

import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { t } from '../i18n';
import { Logo } from './icon';

interface Branding { readonly name?: string; readonly logo?: string }

let request: Promise<Branding> | undefined;
let loaded: Branding = {};

/** With `nameOptional`, an organization without a name gets only a logo. */
export function Brand({ nameOptional }: { nameOptional?: boolean }): VNode {
  const [{ name, logo }, setBranding] = useState(loaded);
  useEffect(() => {
    request ??= fetch('/api/v1/branding').then((response) => response.json() as Promise<Branding>);
    request.then((branding) => setBranding(loaded = branding), () => undefined); // offline, the product's remains
  }, []);
  return (
    <>
      {logo ? <img class="logo" src={`data:image/png;base64,${logo}`} alt="" /> : <Logo />}
      {(name || !nameOptional) && <span class={name ? 'brand-name own' : 'brand-name'}>{name ?? t('app.name')}</span>}
    </>
  );
}
