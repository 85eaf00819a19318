import { extendText } from '../../../ui/i18n';
import { consoleText } from '../../../ui/text/console';

export const t = extendText(consoleText('signin'));
