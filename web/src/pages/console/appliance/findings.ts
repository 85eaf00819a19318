// Translates the findings of the cluster status. They come as English sentences, from nodes that may
// run different releases.

import { consoleText } from '../../../ui/text/console';
import { createPatternTranslator } from '../patterns';

const translate = createPatternTranslator(consoleText('appliance/findings'));

/** Returns a finding or a remedy in the console's language. An unknown one is returned as it is. */
export function translateFinding(text: string): string {
  // The catalog has the commands of sotto, which a server of sotto-edge quotes with its own name.
  const general = text.replaceAll('`sotto-edge ', '`sotto ');
  return general === text ? translate(text) : translate(general).replaceAll('`sotto ', '`sotto-edge ');
}
