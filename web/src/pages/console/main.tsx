// The entry point of the admin console.

import './signin/capture';
import '../../ui/style/tokens.css';
import './console.css';
import { render } from 'preact';
import { showTheme } from '../../ui/theme';
import { startSession } from './session';
import { App } from './shell/app';

showTheme();
startSession();
render(<App />, document.body);
