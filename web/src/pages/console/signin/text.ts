import { consoleText } from '../../../ui/text/console';

export const t = consoleText('signin');
