// The entry point of the admin console.

import './signin/capture';
import '../../ui/style/tokens.css';
import './console.css';
import { render } from 'preact';
import { preference } from '../../lib/settings';
import { pickLanguage, setLanguage } from '../../ui/language';
import { showTheme } from '../../ui/theme';
import { startSession } from './session';
import { App } from './shell/app';

setLanguage(pickLanguage(preference('language'), navigator.languages));
showTheme();
startSession();
render(<App />, document.body);
